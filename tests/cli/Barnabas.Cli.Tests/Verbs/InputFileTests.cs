using System.Text;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Tests.Support;
using Barnabas.Cli.Verbs.Admin.Groups;
using Barnabas.Protocol;

namespace Barnabas.Cli.Tests.Verbs;

/// <summary>Tests for hand-edited and spreadsheet-exported input files.</summary>
public sealed class InputFileTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData("a,0,5")]
    [InlineData("topic,partition,offset\na,0,5\n\n")]
    [InlineData("GROUP,TOPIC,PARTITION,NEW-OFFSET\ng,a,0,5")]
    [InlineData("\uFEFF\"a\",\"0\",\"5\"\r\n")]
    [InlineData("a;0;5")]
    [InlineData("a, 0, 5,,")]
    [InlineData("\"g\",a,0,5")]
    public void ResetPlan_accepts_a_header_quotes_and_other_separators(string text)
    {
        File.WriteAllText(_path, text);
        Assert.Equal(5, ResetPlan.Read(_path, "g")["g"][new TopicPartition("a", 0)]);
    }

    [Fact]
    public void A_quoted_group_name_can_contain_separators()
    {
        File.WriteAllText(_path, $"{ResetPlan.Quote("g,\"1\"")},a,0,5");
        Assert.Equal(["g,\"1\""], ResetPlan.Read(_path, null).Keys);
    }

    [Fact]
    public void ResetPlan_reports_the_line_of_an_invalid_offset()
    {
        File.WriteAllText(_path, "a,0,5\na,0,-1");
        Assert.Equal($"{_path}, line 2: 'a,0,-1' is not topic,partition,offset", Assert.Throws<VerbException>(() => ResetPlan.Read(_path, "g")).Message);
    }

    [Theory]
    [InlineData(
        "kafka-reassign-partitions --execute --reassignment-json-file",
        """{"version":1,"partitions":[{"topic":"a","partition":"0","replicas":[1]}]}""",
        "partitions[0].partition must be an unquoted integer, but is \"0\""
    )]
    [InlineData(
        "kafka-reassign-partitions --execute --reassignment-json-file",
        """{"version":1,"partitions":[{"topic":"a","partition":0,"replicas":["1"]}]}""",
        "partitions[0].replicas[0] must be an unquoted integer, but is \"1\""
    )]
    [InlineData(
        "kafka-reassign-partitions --execute --reassignment-json-file",
        """{"version":1,"Partitions":[]}""",
        "the root object has no field \"partitions\" (found \"Partitions\"; field names are case-sensitive)"
    )]
    [InlineData(
        "kafka-reassign-partitions --generate --broker-list 1 --topics-to-move-json-file",
        """{"topics":["a"],"version":1}""",
        "topics[0] must be an object in braces, but is \"a\""
    )]
    [InlineData(
        "kafka-delete-records --offset-json-file",
        """{"partitions":[{"topic":"a","partition":0,"offset":"1"}]}""",
        "partitions[0].offset must be an unquoted integer, but is \"1\""
    )]
    [InlineData(
        "kafka-delete-records --offset-json-file",
        """{"partitions":{"topic":"a"}}""",
        "partitions must be a list in square brackets, but is {\"topic\":\"a\"}"
    )]
    [InlineData(
        "kafka-leader-election --election-type preferred --path-to-json-file",
        """{"partitions":[{"topic":"a"}]}""",
        "partitions[0] has no field \"partition\""
    )]
    public async Task JSON_validation_errors_include_the_file_field_and_value(string call, string json, string reason)
    {
        File.WriteAllText(_path, json);
        var run = await VerbRun.RunAsync([.. call.Split(' '), _path, "--bootstrap-server", "localhost:1"]);
        Assert.Equal((1, $"{_path}: {reason}\n"), (run.Status, run.Error));
    }

    [Fact]
    public async Task Malformed_JSON_reports_its_line_and_invalid_UTF8_is_rejected()
    {
        File.WriteAllText(_path, "{\n\"partitions\":[],\n}");
        Assert.StartsWith($"{_path} is not valid JSON, line 3: ", (await DeleteAsync()).Error, StringComparison.Ordinal);
        File.WriteAllText(_path, "{\"partitions\":[{\"topic\":\"a\u00f1o\"}]}", Encoding.Latin1);
        Assert.Equal($"{_path} is not valid UTF-8: save it as UTF-8 and try again\n", (await DeleteAsync()).Error);
    }

    private Task<VerbRun> DeleteAsync() => VerbRun.RunAsync("kafka-delete-records", "--bootstrap-server", "localhost:1", "--offset-json-file", _path);
}
