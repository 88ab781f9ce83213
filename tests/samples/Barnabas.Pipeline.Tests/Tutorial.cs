using System.Text.RegularExpressions;

namespace Barnabas.Pipeline.Tests;

/// <summary>A shell block of a tutorial. The name is null if the block is marked as not run.</summary>
internal sealed record TutorialStep(string? Name, string Commands);

/// <summary>Extracts the commands from the tutorials in samples/pipeline.</summary>
internal static partial class Tutorial
{
    public static string SampleDirectory { get; } = Path.Combine(Distribution.Checkout, "samples", "pipeline");

    public static List<TutorialStep> Read(string file)
    {
        var blocks = ShellBlock().Matches(File.ReadAllText(Path.Combine(SampleDirectory, file)));
        Assert.All(blocks, block => Assert.True(block.Groups["marker"].Success, $"{file} has a block without a step or 'not run' marker: {block.Value}"));
        return [.. blocks.Select(block => new TutorialStep(block.Groups["name"].Success ? block.Groups["name"].Value : null, block.Groups["commands"].Value))];
    }

    [GeneratedRegex(@"(?<marker><!-- (step: (?<name>[a-z-]+)|not run) -->\n)?```sh\n(?<commands>.*?)```", RegexOptions.Singleline)]
    private static partial Regex ShellBlock();
}
