using System.Collections;

namespace Barnabas.Server.Container;

/// <summary>The variables, mounts and files of the container that a node starts in.</summary>
/// <param name="Variables">The environment variables.</param>
/// <param name="Mounts">The mount points.</param>
/// <param name="Exists">Returns whether a file or directory exists.</param>
/// <param name="ReadFile">Returns the text of a file.</param>
internal sealed record ContainerHost(
    IReadOnlyDictionary<string, string> Variables,
    IReadOnlyList<string> Mounts,
    Predicate<string> Exists,
    Func<string, string> ReadFile
)
{
    /// <summary>The variable that lists the variables and paths to ignore, separated by commas. A name can end with <c>*</c>.</summary>
    public const string IgnoreVariable = "BARNABAS_IGNORE_CONTAINER_SETTINGS";

    /// <summary>The variable that the image sets to <c>true</c>.</summary>
    public const string ImageVariable = "BARNABAS_IN_CONTAINER";

    private const string MountTable = "/proc/self/mounts";

    public static ContainerHost OfProcess() =>
        new(
            Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().ToDictionary(entry => (string)entry.Key, entry => (string?)entry.Value ?? ""),
            File.Exists(MountTable) ? [.. File.ReadLines(MountTable).Select(line => line.Split(' ')[1].Replace(@"\040", " ", StringComparison.Ordinal))] : [],
            Path.Exists,
            File.ReadAllText
        );

    /// <summary>The container of this process, or null if it does not run in the Barnabas image.</summary>
    public static ContainerHost? OfImage() => Environment.GetEnvironmentVariable(ImageVariable) == "true" ? OfProcess() : null;

    /// <summary>Whether the operator asked to ignore a variable or a path.</summary>
    public bool Ignores(string name) =>
        Variables
            .GetValueOrDefault(IgnoreVariable, "")
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Any(pattern => pattern.EndsWith('*') ? name.StartsWith(pattern[..^1], StringComparison.Ordinal) : name == pattern);
}
