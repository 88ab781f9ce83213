using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Records;

namespace Barnabas.WebConsole.Tests;

/// <summary>Tests how payloads are shown, matched and exported.</summary>
public sealed class PayloadTests
{
    [Theory]
    [InlineData("Int64", "40881E5D9E210001", "4650000002693791745")]
    [InlineData("Int32", "61626364", "1633837924")]
    [InlineData("Int16", "FFFE", "-2")]
    [InlineData("Double", "7FF8000000000000", "\"NaN\"")]
    [InlineData("Uuid", "00112233445566778899AABBCCDDEEFF", "\"00112233-4455-6677-8899-aabbccddeeff\"")]
    [InlineData("Hex", "6162", "{\"base64\":\"YWI=\"}")]
    [InlineData("Int32", "6162", "{\"base64\":\"YWI=\",\"error\":\"Cannot read 2 bytes as Int32.\"}")]
    public async Task A_selected_deserializer_applies_to_the_export(string format, string hex, string expected)
    {
        var record = Create(null) with { Value = PayloadFormatter.Read(Convert.FromHexString(hex), Enum.Parse<PayloadFormat>(format)) };
        Assert.Contains($"\"value\":{expected},", await ExportAsync(record, isCsv: false), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_guessed_number_is_labelled_and_exported_as_bytes()
    {
        var record = Create("\0\0\0\u0005");
        Assert.Equal(new(ContentKind.Number, "5", 4, true) { Format = "Int32", GuessedFrom = "00000005" }, record.Value.ToContent(100));
        Assert.Contains("{\"base64\":\"AAAABQ==\"}", await ExportAsync(record, isCsv: false), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, "")]
    [InlineData("", "\"\"")]
    [InlineData("\0\0\0\u0005", "0x00000005")]
    [InlineData("007", "'007")]
    [InlineData("1E5", "'1E5")]
    [InlineData("+821012345678", "'+821012345678")]
    [InlineData("4650000000000000001", "'4650000000000000001")]
    [InlineData("-0.5", "-0.5")]
    public async Task CSV_preserves_values_and_a_timestamp_in_microseconds(string? value, string cell) =>
        Assert.Equal($"0,0,'1768435200000000,,{cell},", (await ExportAsync(Create(value, 1768435200000000), isCsv: true)).Split("\r\n")[1]);

    [Fact]
    public async Task JSON_with_a_lone_surrogate_is_formatted_and_exported_exactly()
    {
        const string json = """{ "\ud83d": [], "payload": ["\uD83D\uDE00 \\u0041\u0022\u202e", 1.0] }""";
        const string text = """😀 \\u0041\u0022\u202e""";
        Assert.Equal($"{{\n  \"\\ud83d\": [],\n  \"payload\": [\n    \"{text}\",\n    1.0\n  ]\n}}", JsonText.Format(json, isIndented: true));
        using var line = JsonDocument.Parse(await ExportAsync(Create(json), isCsv: false));
        Assert.Equal(json, line.RootElement.GetProperty("value").GetString());
        Assert.Null(Create(json).Value.ToContent(100).Preview);
    }

    [Theory]
    [InlineData("""{"base64":"AP8=", "path":"C:\\tmp \u0041"}""")]
    [InlineData("")]
    [InlineData(" 서울\r\n\u2028")]
    public async Task JSON_Lines_has_the_exact_text(string text)
    {
        using var line = JsonDocument.Parse(await ExportAsync(Create(text), isCsv: false));
        Assert.Equal(text, line.RootElement.GetProperty("value").GetString());
    }

    [Theory]
    [InlineData("\u001b[31mORDER-4711", "order-4711", "", true)]
    [InlineData("\0\u0001\u0002", "0x0102", "", true)]
    [InlineData("""{"city":"\uc11c\uc6b8"}""", "서울", "", true)]
    [InlineData("""{"a":1,"a":9}""", "", "$.a > 5", true)]
    [InlineData("""{"a":"\ud83d"}""", "", "$.a == 'x'", false)]
    [InlineData("""{"a":1e999}""", "", "$.a < 5", false)]
    [InlineData("""{"url":"https:\/\/x"}""", "https://x", "", true)]
    [InlineData("""{"file":"C:\\tmp"}""", @"C:\tmp", "", true)]
    [InlineData("""{"a":1}""", "\"a\": 1", "", true)]
    [InlineData("""{"name":"\u5c71\u7530\u3000\u592a\u90ce"}""", "山田\u3000太郎", "", true)]
    [InlineData("""{"size":"27\u0022"}""", "27\"", "", true)]
    [InlineData("""{"after":"{\"city\":\"\\uc11c\\uc6b8\"}"}""", "서울", "", true)]
    public void RecordFilter_handles_unusual_payloads(string value, string text, string path, bool matches) =>
        Assert.Equal(matches, new RecordFilter(text, "", path).Matches(Create(value)));

    [Fact]
    public void A_Connect_envelope_is_previewed_by_its_payload() =>
        Assert.Equal("""{"a":1}""", Create("""{"schema":{"type":"struct"},"payload":{"a":1}}""").Value.ToContent(10).Preview);

    [Theory]
    [InlineData(false, "\"value\":{},\"valueWithUnknownFields\":\"GAc=\"")]
    [InlineData(true, "0x1807")]
    public async Task An_export_keeps_the_bytes_of_a_value_with_unknown_fields(bool isCsv, string expected)
    {
        var value = new Payload([0x18, 0x07], ContentKind.Json, "{}") { Format = "Protobuf #1", HasUnknownFields = true };
        Assert.Contains(expected, await ExportAsync(Create("{}") with { Value = value }, isCsv), StringComparison.Ordinal);
    }

    internal static DecodedRecord Create(string? value, long timestamp = 0)
    {
        var bytes = value is null ? null : Encoding.UTF8.GetBytes(value);
        return new(new(new("t", 0), 0, null, bytes, timestamp), PayloadFormatter.Detect(null), PayloadFormatter.Detect(bytes));
    }

    private static async Task<string> ExportAsync(DecodedRecord record, bool isCsv)
    {
        using var file = new MemoryStream();
        using var output = new RecordFile(PipeWriter.Create(file), isCsv);
        output.Write(record);
        await output.FlushAsync(CancellationToken.None);
        return Encoding.UTF8.GetString(file.ToArray());
    }
}
