using System.Text.Json;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Schemas.JsonPaths;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Records;

namespace Barnabas.WebConsole.Tests;

/// <summary>Tests records whose shape exceeds a limit of the list, the search or a spreadsheet.</summary>
public sealed class RecordLimitTests
{
    [Theory]
    [InlineData(100_000, 0, 0)]
    [InlineData(2, 500_000, 0)]
    [InlineData(500, 1, 2_000)]
    public void A_list_row_is_small_whatever_the_headers(int count, int nameLength, int valueLength)
    {
        var headers = Enumerable.Repeat(new RecordHeader(new string('n', nameLength), new byte[valueLength]), count).ToList();
        var row = (PayloadTests.Create("tea") with { Source = new(new("t", 0), 0, null, null, 0, headers) }).ToRow(Payload.MaxListLength);
        Assert.Equal(count, row.HeaderCount);
        Assert.NotEmpty(row.Headers);
        Assert.InRange(JsonSerializer.Serialize(new([row], 1, 1, null), ConsoleJson.Default.FoundRecords).Length, 0, 20_000);
    }

    [Theory]
    [InlineData(100, "$..leaf", true)]
    [InlineData(500, "$..[?@.leaf == 1]", true)]
    [InlineData(500, "$.payload == $.payload", true)]
    [InlineData(500, "$..missing", false)]
    [InlineData(100_000, "$.id == 7", true)]
    [InlineData(100_000, "$.id == 8", false)]
    [InlineData(100_000, "$..leaf", null)]
    public void A_JSON_search_decides_or_reports_a_deep_record(int depth, string path, bool? matches)
    {
        var record = CreateNested(depth);
        Assert.Equal(matches, new RecordFilter("", "", path).Matches(record));
        Assert.Equal(depth < SearchableJson.MaxDepth, record.ToRow(Payload.MaxListLength).Value.Kind == ContentKind.Json);
    }

    [Fact]
    public void A_record_that_cannot_be_searched_is_counted()
    {
        var (query, partition) = (new RecordQuery { Topic = "t", Filter = new("", "", "$..leaf") }, new TopicPartition("t", 0));
        var search = new Search(query, new(new() { [partition] = (0, 1) }, [], 0));
        search.Take(CreateNested(1_000));
        Assert.Equal(1, search.TakeProgress(isLast: true).Undecoded);
        Assert.Null(new JsonPathFilter("$.id").Matches($$"""{"all":[{{string.Join(',', new int[1_000_000])}}],"id":7}"""));
    }

    [Theory]
    [InlineData("""{"\ud83d":1,"id":7}""")]
    [InlineData("""{"id":1e30}""")]
    [InlineData("""{"id":1e999}""")]
    [InlineData("\uFEFF{\"id\":7}")]
    public void A_JSON_search_finds_unusual_but_valid_JSON(string value) => Assert.True(new JsonPathFilter("$.id > 5").Matches(value));

    [Theory]
    [InlineData("x;=1+1;", "\"x;'=1+1;\"")]
    [InlineData("x\t@A1|+1", "\"x\t'@A1|'+1\"")]
    [InlineData("x\r\n-1+1", "\"x\r\n'-1+1\"")]
    [InlineData("x; \"=1", "\"x;' \"\"=1\"")]
    [InlineData(" =1+1", "' =1+1")]
    [InlineData("\uFF1D1+1", "'\uFF1D1+1")]
    [InlineData("a;b", "\"a;b\"")]
    [InlineData("[1,-2]", "\"[1,-2]\"")]
    public void CsvCell_escapes_a_formula_after_any_separator(string text, string cell) => Assert.Equal(cell, CsvCell.Format(text));

    private static DecodedRecord CreateNested(int depth) =>
        PayloadTests.Create($$"""{"payload":{{new string('[', depth)}}{"leaf":1}{{new string(']', depth)}},"id":7}""");
}
