using Barnabas.Operations.Tests.Support;

namespace Barnabas.Operations.Tests;

public sealed class ManualTests
{
    [Fact]
    public void Every_code_block_in_the_operations_docs_is_referenced_by_a_test()
    {
        string[] projects = ["Barnabas.Operations.Tests", "Barnabas.Interop.Tests"];
        var sources = projects
            .SelectMany(project =>
                Directory.EnumerateFiles(Path.Combine(Distribution.Checkout, "tests", "system", project), "*.cs", SearchOption.AllDirectories)
            )
            .Select(File.ReadAllText)
            .ToList();
        Assert.NotEmpty(Manual.Blocks);
        Assert.DoesNotContain(Manual.Blocks, block =>
            block.Name.Length == 0 || !sources.Exists(source => source.Contains($"\"{block.Name}\"", StringComparison.Ordinal))
        );
    }
}
