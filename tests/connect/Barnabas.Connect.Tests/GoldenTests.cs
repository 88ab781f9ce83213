using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.Configuration.Dates;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Transforms;
using Barnabas.Protocol.Records;

namespace Barnabas.Connect.Tests;

/// <summary>
/// Compares converters, header values and transforms with Apache Kafka's own classes. tests/golden/GoldenConnect.java generated the expected output in
/// golden/answers.txt from the input in golden/cases.txt. Unlike in Kafka, a header keeps its text, and a time as a string its milliseconds.
/// </summary>
public sealed class GoldenTests
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "golden");

    // Where a default differs from Kafka's, a key that is set must still have Kafka's meaning.
    private static readonly Dictionary<string, string> KafkaDefaults = new() { ["replace.null.with.default"] = "true", ["decimal.format"] = "BASE64" };

    private static readonly HashSet<int> Rejected =
    [
        .. System
            .IO.File.ReadLines(Path.Combine(Folder, "rejected.txt"))
            .Where(line => line[0] != '#')
            .SelectMany(line => line.Split(' '))
            .Select(number => int.Parse(number, CultureInfo.InvariantCulture)),
    ];

    public static TheoryData<int, string, string> Cases()
    {
        var cases = System.IO.File.ReadLines(Path.Combine(Folder, "cases.txt")).Where(line => line.Length > 0 && line[0] != '#');
        var data = new TheoryData<int, string, string>();
        foreach (var (given, answer) in cases.Zip(System.IO.File.ReadLines(Path.Combine(Folder, "answers.txt"))))
            data.Add(data.Count + 1, given, answer);
        return data;
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void Output_matches_Apache_Kafka(int line, string given, string expected)
    {
        var cells = given.Split('\t');
        var settings = cells[1] == "-" ? [] : cells[1].Split('|').Select(pair => pair.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]);
        var answer = Evaluate(cells[0], settings, cells[2]);
        if (!expected.StartsWith('!') && Rejected.Contains(line))
            Assert.StartsWith("! DataException", answer, StringComparison.Ordinal);
        else if (cells[0] == "header" && !expected.StartsWith('!') && !expected.EndsWith($"}} {cells[2]}", StringComparison.Ordinal))
            Assert.EndsWith($"}} {cells[2]}", answer, StringComparison.Ordinal);
        else if (expected.StartsWith('!'))
            Assert.StartsWith("!", answer, StringComparison.Ordinal);
        else if (cells[0] == "string")
            Assert.Equal(expected, Regex.Replace(answer, @"\.\d{3} UTC", " UTC"));
        else if (settings.ContainsKey("no.schemas"))
            AssertSameWithoutOrder(expected, answer);
        else
            Assert.Equal(expected, answer);
        if (
            expected.StartsWith("! DataException", StringComparison.Ordinal)
            && cells[0] == "json"
            && !expected.Contains("serialization error", StringComparison.Ordinal)
        )
            Assert.Equal(expected, answer);
    }

    private static string Evaluate(string kind, Dictionary<string, string> settings, string input)
    {
        try
        {
            return kind switch
            {
                "json" => Json(settings, input),
                "header" => Header(input),
                "string" => Text(
                    new StringConverter().FromConnectData(
                        "t",
                        ConnectHeaders.Empty,
                        null,
                        Converter(settings).ToConnectData("t", ConnectHeaders.Empty, Bytes(input)).Value
                    )
                ),
                "format" => Dates(settings).Format(DateTimeOffset.FromUnixTimeMilliseconds(long.Parse(input, CultureInfo.InvariantCulture))),
                "parse" => Dates(settings).TryRead(input, out var utc)
                    ? new DateTimeOffset(utc).ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture)
                    : "! no such time",
                _ => Transform(kind, settings, input),
            };
        }
        catch (Exception error) when (error is DataException or ConfigException or ArgumentException or FormatException)
        {
            return $"! {error.GetType().Name} {error.Message}";
        }
    }

    private static string Json(Dictionary<string, string> settings, string input)
    {
        var value = Converter(settings).ToConnectData("t", ConnectHeaders.Empty, Bytes(input));
        var output = new Dictionary<string, string>(settings);
        if (settings.TryGetValue("write.schemas", out var schemas))
            output["schemas.enable"] = schemas;
        return Text(Converter(output).FromConnectData("t", ConnectHeaders.Empty, value.Schema, value.Value));
    }

    private static JavaDateFormat Dates(Dictionary<string, string> settings) => new(settings["pattern"], TimeZoneInfo.Utc, TimeProvider.System);

    private static string Header(string input)
    {
        var converter = new SimpleHeaderConverter();
        var value = converter.ToConnectHeader("t", "k", Bytes(input));
        return Text(Converter([]).FromConnectData("t", ConnectHeaders.Empty, value.Schema, value.Value))
            + " "
            + Text(converter.FromConnectHeader("t", "k", value.Schema, value.Value));
    }

    private static string Transform(string name, Dictionary<string, string> settings, string input)
    {
        var hasSchemas = !settings.ContainsKey("no.schemas");
        var converter = Converter(new() { ["schemas.enable"] = hasSchemas ? "true" : "false" });
        var value = converter.ToConnectData("t", ConnectHeaders.Empty, Bytes(input));
        var transformation = TransformationCatalog.Create("org.apache.kafka.connect.transforms." + name)!;
        transformation.Configure(WithKafkaDefaults(settings));
        var result = transformation.Apply(
            new SinkRecord
            {
                Topic = "topic-a",
                OriginalTopic = "topic-a",
                Partition = 3,
                OriginalPartition = 3,
                KeySchema = value.Schema,
                Key = value.Value,
                ValueSchema = value.Schema,
                Value = value.Value,
                Offset = 7,
                Timestamp = 1713763500123,
                TimestampType = TimestampType.CreateTime,
                Headers = new([new("h1", Schema.String, "one"), new("h2", Schema.String, "two")]),
            }
        );
        if (result is null)
            return "dropped";
        var answer = new StringBuilder(result.Topic)
            .Append(' ')
            .Append(Text(converter.FromConnectData("t", ConnectHeaders.Empty, result.KeySchema, result.Key)))
            .Append(' ')
            .Append(Text(converter.FromConnectData("t", ConnectHeaders.Empty, result.ValueSchema, result.Value)));
        foreach (var header in result.Headers)
            answer.Append(' ').Append(header.Key).Append('=').Append(Text(converter.FromConnectData("t", ConnectHeaders.Empty, header.Schema, header.Value)));
        return answer.ToString();
    }

    // In the expected output, schemaless maps are in Java's hash order.
    private static void AssertSameWithoutOrder(string expected, string actual)
    {
        var (wanted, got) = (expected.Split(' '), actual.Split(' '));
        Assert.Equal(wanted.Length, got.Length);
        for (var i = 0; i < wanted.Length; i++)
            Assert.True(
                wanted[i] == got[i] || (wanted[i].StartsWith('{') && JsonNode.DeepEquals(JsonNode.Parse(wanted[i]), JsonNode.Parse(got[i]))),
                $"expected {expected}\nbut got  {actual}"
            );
    }

    private static JsonConverter Converter(Dictionary<string, string> settings)
    {
        var converter = new JsonConverter();
        converter.Configure(WithKafkaDefaults(settings), isKey: false);
        return converter;
    }

    private static Dictionary<string, string> WithKafkaDefaults(Dictionary<string, string> settings) =>
        settings.UnionBy(KafkaDefaults, pair => pair.Key).Where(pair => pair.Key != "no.schemas").ToDictionary();

    private static byte[]? Bytes(string text) => text == "<null>" ? null : Encoding.UTF8.GetBytes(text);

    private static string Text(byte[]? bytes) => bytes is null ? "<null>" : Encoding.UTF8.GetString(bytes);
}
