using Barnabas.Protocol.Generator;

namespace Barnabas.Protocol.Tests.Generator;

public class SchemaMistakeTests
{
    [Theory]
    [InlineData("reqest A  apiKey 1  versions 0", 0, "does not start a valid message header")]
    [InlineData("request A  versions 0  flexible 0+", 0, "needs an apiKey or type")]
    [InlineData("data A  versions 0+", 0, "needs a highest version")]
    [InlineData("data A  versions 0\n  Name string  0+", 1, "must start with 'Name: type'")]
    [InlineData("data A  versions 0\n  Name: string", 1, "has no versions")]
    [InlineData("data A  versions 0\n  Name: string  0+  wrong", 1, "unknown field attribute")]
    [InlineData("data A  versions 0\n  Name: Missing  0+", 1, "no struct Missing")]
    [InlineData("data A  versions 0\n  Name: string  0+\n    Inner: int8  0+", 2, "only a struct can have nested fields")]
    [InlineData("data A  versions 0\n  Name: string  0+\n  Name: int8  0+", 2, "is declared twice")]
    [InlineData("data A  versions 0\n  Name: string  0+  = null", 1, "never nullable")]
    [InlineData("data A  versions 0\n  Name: string  0+  tag 0 0+", 1, "not flexible")]
    [InlineData("data A  versions 0  flexible 0+\n  Name: string  0+  tag 1 0+", 0, "must be consecutive")]
    [InlineData("data A  versions 0\n  Ids: []int32  0+  streamed", 1, "can be streamed only")]
    [InlineData("metadata A  type 1  versions 0", 0, "'catalog' line")]
    [InlineData("   Name: string  0+", 0, "two spaces per level")]
    public void A_schema_error_is_reported_with_its_line(string schema, int line, string message)
    {
        var file = GeneratedFile.From("/x/schemas/a.txt", schema);
        Assert.Contains(file.Problems, problem => problem.Line == line && problem.Message.Contains(message, StringComparison.Ordinal));
        Assert.Empty(file.Sources);
    }

    [Fact]
    public void The_same_schema_text_generates_equal_output()
    {
        const string Schema = "data A  versions 0\n  Name: string  0+\n";
        Assert.Equal(GeneratedFile.From("/x/schemas/a.txt", Schema), GeneratedFile.From("/x/schemas/a.txt", Schema));
        Assert.NotEqual(
            GeneratedFile.From("/x/schemas/a.txt", Schema),
            GeneratedFile.From("/x/schemas/a.txt", Schema.Replace("Name", "Title", StringComparison.Ordinal))
        );
    }

    [Fact]
    public void An_invalid_error_or_feature_table_is_reported()
    {
        Assert.Single(GeneratedFile.From("/x/schemas/errors.txt", "0 NONE").Problems);
        Assert.Single(GeneratedFile.From("/x/schemas/features.txt", "level one").Problems);
    }
}
