using System.IO.Pipelines;
using System.Text;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Records;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Records;
using Barnabas.WebConsole.Registry;

namespace Barnabas.WebConsole.Tests;

/// <summary>Compares a search, which tests the fetched bytes first, with the filter on decoded records.</summary>
public sealed class RecordScreenTests
{
    private static readonly string[] Payloads =
    [
        "",
        "sensor-1",
        "sensor-10",
        "\"sensor-1\"",
        "ÉCOLE Ωμέγα 서울",
        "\0\0\0\u0005",
        "\0\0\0\0\0\0\0\u0005",
        "\0\0\0\0\u0001\u0006tea",
        "\0\0\0\0\u0009\u0006tea",
        "\u001b[31mTEA",
        "\uFEFF{\"a\":7}",
        "[7]",
        "{\"a\":7",
        """{"a":7,"b":{"c":"tea","d":true}}""",
        """ { "b" : {"a": 9}, "a" : 1.50 }""",
        """{"a":1,"a":9,"n":"a"}""",
        """{"\u0061":"7","b":{"c":"t\u0065a"}}""",
        """{"a":null,"b":[{"c":"tea"}],"s":"\ud83d"}""",
        """{"a":1e999,"b":{"c":"\uc11c\uc6b8 \"x\" \u00c9"}}""",
        """{"a":true,"after":"{\"city\":\"\\uc11c\\uc6b8\"}"}""",
    ];

    private static readonly string[] Texts = ["tea", "5", "0x05", "école", "ΩΜΈΓΑ", "서울", "서울 \"x\" é", "\"a\": 7", "\": ", "trace", "sensor-1"];

    private static readonly string[] Paths =
    [
        "$.a",
        "$.a > 5",
        "a = 7",
        "$.a != 7",
        "$.a <= 1.5",
        "$.a == true",
        "$['a'] != 'x'",
        "$.b.c == 'tea'",
        "$.b.c != \"tea\"",
        "$.a > 8 || $.b.d == true",
        "$.a > 5 && $.b.c == 'tea'",
        "$.b[?@.c == 'tea']",
        "!($.b.c == 'tea')",
        "$.s == 'x && y'",
        "$ == 'tea'",
    ];

    [Theory]
    [InlineData(false, "Auto")]
    [InlineData(true, "Auto")]
    [InlineData(false, "String")]
    public async Task The_screen_changes_neither_a_search_nor_an_export(bool hasRegistry, string format)
    {
        using var registry = new FakeRegistry();
        var schemas = hasRegistry ? new SchemaLookup(registry.Client) : null;
        await using var console = await TestConsole.StartAsync();
        await using var clients = new Sessions.SessionClients(
            null,
            new Dictionary<string, string> { ["bootstrap.servers"] = console.Broker.BootstrapServers },
            Client.ClientEnvironment.ForProgram()
        );
        var records = await ProduceAsync(console);
        IEnumerable<RecordFilter> filters =
        [
            .. Texts.SelectMany(text => new RecordFilter[] { new(text, "", ""), new("", text, ""), new("", "", "", text) }),
            .. Paths.Select(path => new RecordFilter("", "", path)),
        ];
        var chosen = Enum.Parse<PayloadFormat>(format);
        var all = new RecordQuery
        {
            Topic = "t",
            From = SearchFrom.Oldest,
            Most = 500,
            KeyFormat = chosen,
            ValueFormat = chosen,
        };
        var decoder = new RecordDecoder(all, schemas, TimeProvider.System);
        var decoded = await records.ToAsyncEnumerable().Select(decoder.DecodeAsync).ToListAsync();
        foreach (var filter in filters)
        {
            var found = await clients.Search.CollectAsync(all with { Filter = filter }, schemas, default);
            Assert.Equal(decoded.Where(one => filter.Matches(one) == true).Select(one => one.Source.Offset), found.Records.Select(row => row.Offset));
            Assert.InRange(found.Undecoded, decoded.Count(one => filter.Matches(one) is null), records.Count);
        }

        // Alone in its range, no record waits behind another that needs decoding.
        var ranges = records.Select(record => (record.Offset, record.Offset + 1)).Append((0, records.Count));
        using MemoryStream expected = new(),
            exported = new();
        using RecordFile expectedFile = new(PipeWriter.Create(expected), isCsv: false),
            file = new(PipeWriter.Create(exported), isCsv: false);
        foreach (var (from, to) in ranges.Where(range => range.Item1 % 4 == 0))
        {
            var stored = await clients.Search.ReadAsync(all, new() { [new("t", 0)] = (from, to) }, hasRegistry, null, default).ToListAsync();
            await new RecordExport(all.Filter, decoder, isKorean: false).WriteAsync(stored.ToAsyncEnumerable(), expectedFile, default);
            var rest = clients.Search.ReadAsync(all, new() { [new("t", 0)] = (from, to) }, hasRegistry, file, default);
            await new RecordExport(all.Filter, decoder, isKorean: false).WriteAsync(rest, file, default);
        }
        Assert.Equal(Encoding.UTF8.GetString(expected.ToArray()), Encoding.UTF8.GetString(exported.ToArray()));
    }

    [Fact]
    public void The_path_screen_excludes_no_value_that_the_library_matches()
    {
        string[] names = ["a", "b", "c", "d", "aa", "", @"\u0061", @"a\\", "\\\"a\\\":", "}"];
        string[] scalars = ["7", "1.50", "-0", "9e0", "1E999", "true", "false", "null", "\"tea\"", "\"t\\u0065a\"", "\"7\"", "\"a\"", "\"{[\"", "\"\\\\\""];
        List<JsonPathFilter> filters =
        [
            .. Paths.Concat(["$.a >= 7", "$.a < 7", "$.a != false", "$[''] == ''", "$['']", "$.a.a.a"]).Select(path => new JsonPathFilter(path)),
        ];
        foreach (var seed in TestSeeds.SlowRange(5))
        {
            var random = new Random(seed);
            foreach (var json in Enumerable.Range(0, 2000).Select(_ => Space() + Members(0)))
            {
                var bytes = Encoding.UTF8.GetBytes(json);
                Assert.False(filters.Exists(filter => filter.Screen.Excludes(bytes) && filter.Matches(json) != false), $"seed {seed}: {json}");
                // Truncated text matches nothing, so any answer is right, but there must be one.
                filters.ForEach(filter => filter.Screen.Excludes(bytes.AsSpan(0, random.Next(bytes.Length))));
            }

            string Space() => random.Next(4) == 0 ? " \n" : "";
            string Some(Func<string> next) => string.Join(',', Enumerable.Range(0, random.Next(4)).Select(_ => Space() + next() + Space()));
            string Members(int depth) =>
                $"{{{Some(() => $"\"{names[random.Next(random.Next(2) == 0 ? 3 : names.Length)]}\"{Space()}:{Space()}{Any(depth)}")}}}";
            string Any(int depth) =>
                random.Next(depth < 3 ? 0 : 3, 7) switch
                {
                    0 => $"[{Some(() => Any(depth + 1))}]",
                    1 or 2 => Members(depth + 1),
                    _ => scalars[random.Next(scalars.Length)],
                };
        }
    }

    [Theory]
    [InlineData("$.a > 5", """{"a":1,"b":9}""")]
    [InlineData("$.b.c == 'tea'", """{"b":{"c":"milk"},"c":"tea"}""")]
    [InlineData("$.items[?@.name == 'tea']", """{"items":[{"name":"milk"}]}""")]
    [InlineData("$.missing || $.a < 0", """{"a":1}""")]
    public void Common_paths_are_decided_on_the_bytes(string path, string json) => Assert.True(new JsonPathScreen(path).Excludes(Encoding.UTF8.GetBytes(json)));

    [Theory]
    [InlineData("sensor-1", "sensor-1", true)]
    [InlineData("sensor-1", "sensor-10", false)]
    [InlineData("sensor-1", "SENSOR-1", false)]
    [InlineData("sensor-1", "\"sensor-1\"", true)]
    [InlineData("5", "\0\0\0\u0005", true)]
    [InlineData("0x00000005", "\0\0\0\u0005", true)]
    public void An_exact_key_matches_its_stored_or_displayed_form(string sought, string key, bool matches) =>
        Assert.Equal(matches, new RecordFilter("", "", "", sought).MatchesKey(PayloadFormatter.Detect(Encoding.UTF8.GetBytes(key))));

    [Fact]
    public async Task A_time_range_filters_records_whose_timestamps_are_out_of_order()
    {
        await using var console = await TestConsole.StartAsync();
        await using var producer = new Producer<string, string>(new() { BootstrapServers = [console.Broker.BootstrapServers] });
        var now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() - 1_000;
        foreach (var time in (int[])[10, 1, 30, 19, 20])
            await producer.ProduceAsync(new("t", "k", $"{time}") { Timestamp = now + time, Partition = 0 });
        var found = await console.AskAsync($"topics/t/records?from=time&at={now + 10}&until={now + 20}", ConsoleJson.Default.FoundRecords);
        Assert.Equal(["10", "19"], found.Records.Select(row => row.Value.Text));
    }

    // Each payload is a key, a value and a header in turn.
    private static async Task<List<ConsumeResult<byte[]?, byte[]?>>> ProduceAsync(TestConsole console)
    {
        var options = new ProducerOptions { BootstrapServers = [console.Broker.BootstrapServers] };
        await using var producer = new Producer<byte[]?, byte[]?>(options, Serializers.ByteArray, Serializers.ByteArray);
        List<ConsumeResult<byte[]?, byte[]?>> records = [];
        foreach (var bytes in Payloads.Select(Encoding.UTF8.GetBytes).Append([0xFF, .. "tea"u8]))
        {
            records.Add(new(new("t", 0), records.Count, bytes, null));
            records.Add(new(new("t", 0), records.Count, null, bytes));
            records.Add(new(new("t", 0), records.Count, null, null, headers: [new RecordHeader("Trace", bytes)]));
        }
        foreach (var record in records)
            await producer.ProduceAsync(new("t", record.Key, record.Value) { Partition = 0, Headers = record.Headers });
        return records;
    }
}
