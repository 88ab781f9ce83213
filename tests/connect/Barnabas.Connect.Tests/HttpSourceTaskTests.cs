using System.Collections.Concurrent;
using System.Globalization;
using System.IO.Compression;
using System.Text;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Http.Requests;
using Barnabas.Connect.Http.Source;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Connect.Tests;

/// <summary>Tests how the HTTP source task handles responses from a real server.</summary>
public sealed class HttpSourceTaskTests : IOffsetReader, IAsyncDisposable
{
    private readonly List<string> _waits = [];
    private int _skipped;
    private string? _warning;
    private HttpSourceTask? _task;
    private IReadOnlyDictionary<string, object?>? _offset;

    static HttpSourceTaskTests() => Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);

    [Theory]
    [InlineData("", """{"a":"${offset}"}""", """a"b\c""", """{"a":"a\"b\\c"}""")]
    [InlineData("", """{"a\"":${offset}}""", "12", """{"a\"":12}""")]
    [InlineData("", """{"a":${offset}}""", """1,"b":2""", """{"a":"1,\"b\":2"}""")]
    [InlineData("Content-Type: application/x-www-form-urlencoded", "a=${offset}", "1&b=+", "a=1%26b%3D%2B")]
    [InlineData("content-type: text/xml", "<a>${offset}</a>", "<&", "<a>&lt;&amp;</a>")]
    [InlineData("Content-Type: text/plain", "${offset}", "a\"b", "a\"b")]
    public async Task Offset_in_a_body_is_escaped_for_the_content_type(string headers, string body, string offset, string expected)
    {
        await using var api = await HttpPeer.StartAsync(_ => new(200, "1"));
        await ReadAsync(
            api,
            1,
            ("http.request.method", "POST"),
            ("http.request.headers", headers),
            ("http.request.body", body),
            ("http.initial.offset", offset)
        );
        Assert.Equal(expected, api.Requests.First().Body);
    }

    [Theory]
    [InlineData("INCREASING")]
    [InlineData("CHAINING")]
    public async Task A_record_without_an_offset_is_reported_once_and_does_not_move_the_offset(string mode)
    {
        await using var api = await HttpPeer.StartAsync(_ => new(200, """[{"id":1},{"id":null},{"id":2},{}]"""));
        var records = await ReadRecordsAsync(
            api,
            5,
            ("http.offset.mode", mode),
            ("http.offset.json.pointer", "/id"),
            ("errors.tolerance", "all"),
            ("http.request.parameters", "after=${offset}")
        );
        Assert.Equal([true, true, false, false], records.Select(record => record.Defect is not null));
        Assert.Equal(2L, _offset!["offset"]);
    }

    // Each letter is a record at the highest value. The task restarts between the responses.
    [Theory]
    [InlineData("\"2026-05-04T12:00:00Z\"", "a", "ab", "b")]
    [InlineData("\"2026-05-04T12:00:00Z\"", "ab", "cba", "c")]
    [InlineData("1713763500", "a", "aa", "a")]
    [InlineData("1713763500", "a", "b", "")]
    [InlineData("7", "a", "ab", "b")]
    [InlineData("7", "a", "b", "")]
    public async Task Increasing_mode_reads_each_record_at_the_highest_value_once(string value, string first, string second, string expected)
    {
        var higher = value.StartsWith('"') ? "\"2027-01-01T00:00:00Z\"" : "2000000000";
        var responses = new ConcurrentQueue<string>([Records(first)]);
        await using var api = await HttpPeer.StartAsync(_ => new(200, responses.TryDequeue(out var body) ? body : ""));
        (string, string)[] settings = [("http.offset.mode", "INCREASING"), ("http.offset.json.pointer", "/at")];
        await ReadAsync(api, first.Length, settings);
        await _task!.StopAsync();

        await using var restarted = await HttpPeer.StartAsync(_ => new(200, responses.TryDequeue(out var body) ? body : $"{{\"at\":{higher},\"n\":\"z\"}}"));
        responses = new([Records(second), "[]", Records(second)]);
        Assert.Equal(expected + "z", string.Concat((await ReadAsync(restarted, expected.Length + 1, settings)).Select(json => json[^3])));

        string Records(string names) => $"[{string.Join(',', names.Select(name => $"{{\"at\":{value},\"n\":\"{name}\"}}"))}]";
    }

    [Fact]
    public async Task An_offset_without_hashes_covers_the_records_that_exist_at_its_value()
    {
        _offset = new Dictionary<string, object?> { ["offset"] = 1713763500L };
        var requests = 0;
        await using var api = await HttpPeer.StartAsync(_ =>
            new(200, ++requests == 1 ? """[{"at":1713763500}]""" : """[{"at":1713763500},{"at":1713763500,"n":2}]""")
        );
        Assert.Equal(["""{"at":1713763500,"n":2}"""], await ReadAsync(api, 1, ("http.offset.mode", "INCREASING"), ("http.offset.json.pointer", "/at")));
    }

    [Theory]
    [InlineData(200, "{nan}", "the response is not JSON")]
    [InlineData(200, "{}", "no value at http.response.data.json.pointer")]
    [InlineData(400, "", "400")]
    public async Task A_failure_of_one_entity_pauses_only_that_entity(int status, string body, string reason)
    {
        await using var api = await HttpPeer.StartAsync(request =>
            request.Path == "/bad" ? new(status, body) : new(200, _waits.Count == 0 ? "" : """{"data":1}""")
        );
        var records = await ReadRecordsAsync(api, 3, ("url", api.Url + "{Id}"), ("entity.names", "good,bad"), ("http.response.data.json.pointer", "/data"));
        Assert.Equal(["good"], records.Select(record => record.Key).Distinct());
        Assert.Contains(reason, Assert.Single(_waits), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("NONE", 2)]
    [InlineData("ETAG", 1)]
    public async Task An_invalid_response_is_a_bad_record_if_errors_are_tolerated(string mode, int defects)
    {
        var requests = 0;
        await using var api = await HttpPeer.StartAsync(_ => new(200, ++requests <= 2 ? "{nan}" : "{}"));
        var records = await ReadRecordsAsync(api, defects + 1, ("http.offset.mode", mode), ("errors.tolerance", "all"), ("http.response.value", "map"));
        Assert.All(records.Take(defects), record => Assert.Equal("{nan}"u8.ToArray(), record.Defect is null ? null : (byte[]?)record.Value));
        Assert.Null(records[defects].Defect);
    }

    [Fact]
    public async Task A_mistyped_value_does_not_change_the_type_of_other_records()
    {
        await using var api = await HttpPeer.StartAsync(_ => new(200, """[{"t":20},{"t":"n/a"},{"t":20.5}]"""));
        var records = await ReadRecordsAsync(api, 6, ("http.response.value", "struct"));
        Assert.Equal([20.0, "n/a", 20.5, 20.0, "n/a", 20.5], records.Take(6).Select(record => ((Struct)record.Value!).Get("t")));
    }

    [Theory]
    [InlineData("\"offline\"")]
    [InlineData("false")]
    [InlineData("{\"error\":1}")]
    public async Task A_mistyped_first_value_does_not_change_later_values(string first)
    {
        var requests = 0;
        await using var api = await HttpPeer.StartAsync(_ => new(200, ++requests == 1 ? $$"""{"t":{{first}},"a":[{{first}}]}""" : """{"t":21.5,"a":[2]}"""));
        var value = (Struct)(await ReadRecordsAsync(api, 2, ("http.response.value", "struct")))[1].Value!;
        Assert.Equal(21.5, value.Get("t"));
        Assert.Equal([2L], (List<object?>)value.Get("a")!);
    }

    [Theory]
    [InlineData("CHAINING")]
    [InlineData("CURSOR_PAGINATION")]
    public async Task A_restart_does_not_repeat_the_last_page(string mode)
    {
        var body = """[{"at":2,"n":1},{"at":2,"n":2}]""";
        await using var api = await HttpPeer.StartAsync(_ => new(200, $$"""{"data":{{body}}}"""));
        (string, string)[] settings = [("http.offset.mode", mode), ("http.offset.json.pointer", "/at"), ("http.response.data.json.pointer", "/data")];
        await ReadAsync(api, 2, settings);
        await _task!.StopAsync();
        body = """[{"at":2,"n":1},{"at":2,"n":2},{"at":2,"n":3}]""";
        Assert.Equal(["""{"at":2,"n":3}"""], await ReadAsync(api, 1, settings));
    }

    [Theory]
    [InlineData("INCREASING", 2, 2)]
    [InlineData("CHAINING", 3, 1)]
    public async Task Unusable_values_do_not_become_the_offset_and_a_record_without_one_is_counted(string mode, int delivered, int skipped)
    {
        await using var api = await HttpPeer.StartAsync(_ => new(200, """[{"at":"2024-01-01"},{},{"at":"2999-01-01"},{"at":"N/A"}]"""));
        var records = await ReadAsync(
            api,
            delivered,
            ("url", api.Url + "{Id}"),
            ("entity.names", "1"),
            ("http.offset.mode", mode),
            ("http.offset.json.pointer", "/at")
        );
        Assert.Equal((delivered, skipped, "2999-01-01"), (records.Length, _skipped, (string?)_offset!["offset"]));
    }

    [Fact]
    public async Task Chaining_does_not_send_a_placeholder_among_numbers_in_strings()
    {
        await using var api = await HttpPeer.StartAsync(_ => new(200, """[{"at":"100"},{"at":"N/A"}]"""));
        await ReadAsync(api, 2, ("http.offset.mode", "CHAINING"), ("http.offset.json.pointer", "/at"));
        Assert.Equal("100", _offset!["offset"]);
    }

    [Theory]
    [InlineData("", "ac")]
    [InlineData("/d", "abc")]
    public async Task A_record_that_replaces_another_at_the_offset_is_delivered_only_with_ID_fields(string ids, string expected)
    {
        var requests = 0;
        await using var api = await HttpPeer.StartAsync(_ =>
            new(200, $$"""{"at":{{(++requests < 5 ? 1 : 2)}},"up":{{requests}},"d":"{{"aabbc"[Math.Min(requests, 5) - 1]}}"}""")
        );
        (string, string)[] settings = [("http.offset.mode", "INCREASING"), ("http.offset.json.pointer", "/at"), ("http.id.json.pointers", ids)];
        Assert.Equal(expected, string.Concat((await ReadAsync(api, expected.Length, settings)).Select(json => json[^3])));
        Assert.Equal(ids.Length == 0 ? IncreasingOffsets.EqualValuesWarning : null, _warning);
    }

    [Fact]
    public async Task Identical_bad_records_are_each_counted_once()
    {
        string[] records = ["1", "\"N/A\"", "\"N/A\"", "2", "\"N/A\"", "3"];
        var requests = 0;
        await using var api = await HttpPeer.StartAsync(_ => new(200, $"[{string.Join(',', records.Take(++requests).Select(at => $$"""{"at":{{at}}}"""))}]"));
        await ReadAsync(api, 3, ("http.offset.mode", "INCREASING"), ("http.offset.json.pointer", "/at"));
        Assert.Equal(3, _skipped);
    }

    [Fact]
    public async Task A_reset_counter_is_reported_for_its_entity()
    {
        _offset = new Dictionary<string, object?> { ["offset"] = 100L };
        await using var api = await HttpPeer.StartAsync(request =>
            new(
                200,
                request.Path == "/good" && _warning is not null ? """{"n":101}"""
                    : request.Path == "/good" ? ""
                    : """{"n":1}"""
            )
        );
        (string, string)[] settings =
        [
            ("url", api.Url + "{Id}"),
            ("entity.names", "good,reset"),
            ("http.offset.mode", "INCREASING"),
            ("http.offset.json.pointer", "/n"),
        ];
        Assert.Equal(["""{"n":101}"""], await ReadAsync(api, 1, settings));
        Assert.Equal($"Entity reset: {IncreasingOffsets.BelowOffsetWarning}", _warning);
    }

    [Fact]
    public async Task An_infinite_number_is_a_bad_record()
    {
        await using var api = await HttpPeer.StartAsync(_ => new(200, """[{"n":1.5},{"n":1e999}]"""));
        var records = await ReadRecordsAsync(api, 2, ("http.offset.mode", "INCREASING"), ("http.offset.json.pointer", "/n"), ("errors.tolerance", "all"));
        Assert.Equal([true, false], records.Select(record => record.Defect is not null));
        Assert.Equal(1.5, _offset!["offset"]);
    }

    [Fact]
    public async Task An_empty_array_is_kept_and_does_not_fix_the_element_type()
    {
        await using var api = await HttpPeer.StartAsync(_ => new(200, """[{"a":[],"o":{}},{"a":[1,2.5]},{"a":[9007199254740993,0.5]}]"""));
        var values = (await ReadRecordsAsync(api, 3, ("http.response.value", "struct"))).Select(record => (Struct)record.Value!).ToList();
        Assert.IsType<Struct>(values[0].Get("o"));
        Assert.Equal(
            [
                [],
                [1.0, 2.5],
                ["9007199254740993", "0.5"],
            ],
            values.Take(3).Select(value => (List<object?>)value.Get("a")!)
        );
    }

    [Fact]
    public async Task Empty_and_no_content_responses_produce_no_records()
    {
        var count = 0;
        await using var api = await HttpPeer.StartAsync(_ =>
            ++count switch
            {
                2 => new(204, ""),
                3 => new(200, ""),
                4 => new(200, "[]"),
                5 => new(200, " \r\n"),
                6 => new(304, ""),
                _ => new(200, $$"""{"n":{{count}}}"""),
            }
        );
        Assert.Equal(["{\"n\":1}", "{\"n\":7}"], await ReadAsync(api, 2, ("http.offset.mode", "INCREASING"), ("http.offset.json.pointer", "/n")));
    }

    [Theory]
    [InlineData("utf-8", true, "application/json")]
    [InlineData("utf-16", true, "application/json")]
    [InlineData("utf-16", false, "application/json; charset=utf-16")]
    [InlineData("utf-16BE", false, "text/plain; charset=UTF-16BE")]
    [InlineData("windows-1252", false, "application/json; charset=ISO-8859-1")]
    [InlineData("euc-kr", false, "application/json; charset=\"euc-kr\"")]
    [InlineData("utf-8", false, "application/json; charset=utf8")]
    public async Task Responses_are_decoded_with_the_declared_encoding(string name, bool hasMark, string type)
    {
        var encoding = Encoding.GetEncoding(name);
        var text = name == "euc-kr" ? "\"서울\"" : "\"größer\"";
        await using var api = await HttpPeer.StartAsync(_ =>
            new(200, "") { Bytes = [.. hasMark ? encoding.GetPreamble() : [], .. encoding.GetBytes(text)], Headers = { ["Content-Type"] = type } }
        );
        Assert.Equal([text], await ReadAsync(api, 1, ("http.response.data.json.pointer", "")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_truncated_response_produces_no_records_and_is_retried(bool isCompressed)
    {
        var lines = string.Concat(Enumerable.Range(0, 1_000).Select(id => $"{{\"id\":{id}}}\n"));
        var count = 0;
        await using var api = await HttpPeer.StartAsync(_ =>
            ++count < 3
                ? isCompressed
                    ? new(200, "") { Bytes = Compressed(lines)[..^500], Headers = { ["Content-Encoding"] = "gzip" } }
                    : new(200, lines[..5_000]) { IsTruncated = true }
                : new(200, "{\"id\":-1}\n")
        );
        Assert.Equal(
            ["{\"id\":-1}"],
            await ReadAsync(api, 1, ("http.response.data.json.pointer", ""), ("http.offset.mode", "INCREASING"), ("http.offset.json.pointer", "/id"))
        );
    }

    [Fact]
    public async Task A_lone_surrogate_does_not_corrupt_the_remaining_text()
    {
        await using var api = await HttpPeer.StartAsync(_ =>
            new(200, "")
            {
                Bytes = [.. "{\"a\":\"größer ü\",\"b\":\"\\ud83d\\ude00 \\\\ud83d \\uD83D\"}"u8],
                Headers = { ["Content-Type"] = "application/json; charset=utf-8" },
            }
        );
        var value = (Struct)(await ReadRecordsAsync(api, 1, ("http.response.value", "struct")))[0].Value!;
        Assert.Equal(["größer ü", "😀 \\ud83d \uFFFD"], value.Schema.Fields.Select(field => value.Get(field.Name)));
    }

    [Fact]
    public async Task A_response_with_invalid_bytes_is_rejected_until_its_encoding_is_configured()
    {
        byte[] body = [(byte)'"', 0xB0, 0xA1, (byte)'"'];
        Assert.Contains("http.response.encoding", Assert.Throws<DataException>(() => Http.Source.ResponseText.ToUtf8(body, null)).Message);
        await using var api = await HttpPeer.StartAsync(_ => new(200, "") { Bytes = body, Headers = { ["Content-Type"] = "text/plain; charset=utf-8" } });
        Assert.Equal(["\"가\""], await ReadAsync(api, 1, ("http.response.data.json.pointer", ""), ("http.response.encoding", "CP949")));
    }

    [Fact]
    public void A_response_in_undeclared_UTF16_is_rejected() =>
        Assert.Contains("UTF-16", Assert.Throws<DataException>(() => Http.Source.ResponseText.ToUtf8(Encoding.Unicode.GetBytes("text"), null)).Message);

    [Theory]
    [InlineData("ETag", "abc", "If-None-Match")]
    [InlineData("ETag", "W/\"abc\"", "If-None-Match")]
    [InlineData("Last-Modified", "Wed, 21 Oct 2015 07:28:00 GMT", "If-Modified-Since")]
    public async Task Conditional_requests_use_ETag_or_Last_Modified(string header, string value, string question)
    {
        var answers = 0;
        await using var api = await HttpPeer.StartAsync(request =>
        {
            if (request.Headers.GetValueOrDefault(question) == value && ++answers < 3)
                return new(304, "");
            return new(200, $"\"{answers}\"") { Headers = { [header] = answers < 3 ? value : "x" } };
        });
        Assert.Equal(["\"0\"", "\"3\""], await ReadAsync(api, 2, ("http.offset.mode", "ETAG")));
    }

    [Theory]
    [InlineData("ETag", "\"same\"", "\"other\"")]
    [InlineData("Last-Modified", "Wed, 21 Oct 2015 07:28:00 GMT", "Wed, 21 Oct 2015 07:28:01 GMT")]
    public async Task An_unchanged_response_is_emitted_once_if_the_server_ignores_conditional_headers(string header, string same, string other)
    {
        var count = 0;
        await using var api = await HttpPeer.StartAsync(_ => new(200, "\"x\"") { Headers = { [header] = ++count < 4 ? same : other } });
        Assert.Equal(2, (await ReadAsync(api, 2, ("http.offset.mode", "ETAG"))).Length);
        Assert.True(count >= 4);
    }

    [Fact]
    public async Task Each_JSON_line_becomes_a_record()
    {
        await using var api = await HttpPeer.StartAsync(_ => new(200, "{\"id\":1}\n{\"id\":2}\n"));
        Assert.Equal(["{\"id\":1}", "{\"id\":2}"], await ReadAsync(api, 2, ("http.offset.mode", "INCREASING"), ("http.offset.json.pointer", "/id")));
    }

    [Fact]
    public async Task Numbers_beyond_64_bits_become_strings()
    {
        await using var api = await HttpPeer.StartAsync(_ => new(200, """{"big":12345678901234567890,"n":2,"far":1e999,"f":1.5}"""));
        var value = (Struct)(await ReadRecordsAsync(api, 1, ("http.response.value", "struct")))[0].Value!;
        Assert.Equal(["12345678901234567890", 2L, "1e999", 1.5], value.Schema.Fields.Select(field => value.Get(field.Name)));
    }

    [Theory]
    [InlineData("74.93588199999998 0.10000000000000000555 1.50 1e-3", "74.93588199999998 0.1 1.5 0.001")]
    [InlineData("1234567890123.123456 0.5", "1234567890123.123456 0.5")]
    [InlineData("9007199254740993 7", "9007199254740993 7")]
    [InlineData("9007199254740993 0.5", "9007199254740993 0.5")]
    public async Task Numbers_keep_all_their_digits(string numbers, string expected)
    {
        await using var api = await HttpPeer.StartAsync(_ =>
            new(200, "[" + string.Join(',', numbers.Split(' ').Select(number => $"{{\"n\":{number}}}")) + "]")
        );
        var records = await ReadRecordsAsync(api, 1, ("http.response.value", "struct"));
        Assert.Equal(expected, string.Join(' ', records.Select(record => Convert.ToString(((Struct)record.Value!).Get("n"), CultureInfo.InvariantCulture))));
    }

    [Theory]
    [InlineData("9.5", "10.5")]
    [InlineData("2026-10-25T10:00:01Z", "2026-10-25T10:00:01.5Z")]
    [InlineData("2026-10-25T02:50:00+02:00", "2026-10-25T02:10:00+01:00")]
    [InlineData("2026-10-25T10:00:01.000000001Z", "2026-10-25T10:00:01.000000002Z")]
    [InlineData("a9", "b1")]
    public void Decimal_and_timestamp_offsets_are_compared_by_value(string earlier, string later) =>
        Assert.Equal((-1, 1), (Math.Sign(RecordOffset.Compare(earlier, later)), Math.Sign(RecordOffset.Compare(later, earlier))));

    [Fact]
    public async Task Offsets_written_as_text_or_beyond_64_bits_are_compared_as_numbers()
    {
        var last = 9;
        await using var api = await HttpPeer.StartAsync(_ => new(200, $$"""[{"id":"{{last++}}"},{"id":{{"18446744073709551616"}}}]"""));
        Assert.Equal(
            ["{\"id\":\"9\"}", "{\"id\":18446744073709551616}"],
            await ReadAsync(api, 2, ("http.offset.mode", "INCREASING"), ("http.offset.json.pointer", "/id"))
        );
        Assert.Equal("18446744073709551616", _offset!["offset"]);
    }

    [Fact]
    public async Task Overlapping_pages_produce_no_duplicates()
    {
        await using var api = await HttpPeer.StartAsync(request =>
        {
            var since = int.Parse(request.Path.Split('=')[1], CultureInfo.InvariantCulture);
            return new(200, $$"""[{"id":{{since}}}{{(since < 4 ? $$""",{"id":{{since + 1}}}""" : "")}}]""");
        });
        Assert.Equal(
            ["{\"id\":1}", "{\"id\":2}", "{\"id\":3}", "{\"id\":4}"],
            await ReadAsync(
                api,
                5,
                ("http.request.parameters", "since=${offset}"),
                ("http.initial.offset", "1"),
                ("http.offset.mode", "CHAINING"),
                ("http.offset.json.pointer", "/id")
            )
        );
    }

    [Theory]
    [InlineData("Link", "")]
    [InlineData("address", "http.next.page.json.pointer=/next")]
    [InlineData("token", "http.next.page.json.pointer=/next&http.request.parameters=page=${offset}")]
    public async Task Pages_are_read_in_order_and_the_last_page_is_polled_for_new_records(string kind, string keys)
    {
        var asked = 0;
        await using var api = await HttpPeer.StartAsync(request =>
        {
            var page = request.Path.Split("page=")[^1] is "2" or "3" ? request.Path[^1] - '0' : 1;
            var address = $"/?page={page + 1}";
            var next =
                page == 3 ? "null"
                : kind == "token" ? $"{page + 1}"
                : $"\"{address}\"";
            var more = page == 3 && ++asked > 1 ? ",\"new\"" : "";
            var answer = new HttpPeer.Response(200, $$"""{"items":["{{page}}","same"{{more}}],"next":{{next}}}""");
            if (kind == "Link" && page < 3)
                answer.Headers["Link"] = $"</?page=1>; rel=\"first\", <{address}>; title=\"a\"; rel=\"next\"";
            return answer;
        });
        (string, string)[] more =
        [
            .. keys.Split('&', StringSplitOptions.RemoveEmptyEntries).Select(pair => pair.Split('=', 2)).Select(pair => (pair[0], pair[1])),
        ];
        Assert.Equal(
            ["\"1\"", "\"same\"", "\"2\"", "\"same\"", "\"3\"", "\"same\"", "\"new\""],
            await ReadAsync(
                api,
                7,
                [.. more, ("http.offset.mode", "CURSOR_PAGINATION"), ("http.response.data.json.pointer", "/items"), ("request.interval.ms", "100")]
            )
        );
        Assert.Equal(kind == "token" ? "3" : api.Url + "?page=3", _offset!["offset"]);
    }

    [Fact]
    public async Task Polls_report_the_wait_reason_during_Retry_After()
    {
        await using var api = await HttpPeer.StartAsync(_ => new(503, "closed") { Headers = { ["Retry-After"] = "3600.5" } });
        Assert.Empty(await ReadAsync(api, 1));
        Assert.Equal([$"{api.Url} could not be read: the response was 503 Service Unavailable: closed"], _waits);
        Assert.Single(api.Requests);
    }

    [Fact]
    public async Task A_redirect_keeps_headers_on_the_same_server()
    {
        await using var api = await HttpPeer.StartAsync(request =>
            request.Path == "/" ? new(301, "") { Headers = { ["Location"] = "/v2" } } : new(200, $"\"{request.Headers.GetValueOrDefault("Authorization")}\"")
        );
        Assert.Equal(["\"Bearer t\""], await ReadAsync(api, 1, ("auth.type", "BEARER"), ("bearer.token", "t")));
        Assert.StartsWith("Barnabas/", api.Requests.First().Headers["User-Agent"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_and_password_in_the_URL_are_sent()
    {
        await using var api = await HttpPeer.StartAsync(request =>
            request.Path == "/" ? new(302, "") { Headers = { ["Location"] = "/v2" } } : new(200, $"\"{request.Headers.GetValueOrDefault("Authorization")}\"")
        );
        Assert.Equal(
            [$"\"Basic {Convert.ToBase64String("us@er:p:w"u8)}\""],
            await ReadAsync(api, 1, ("url", api.Url.Replace("http://", "http://us%40er:p%3Aw@", StringComparison.Ordinal)))
        );
    }

    [Theory]
    [InlineData("http://api.example/v1", "https://api.example/v1", false)]
    [InlineData("http://api.example/v1", "https://api.example:8443/v1", true)]
    [InlineData("https://api.example/v1", "https://www.api.example/v1", true)]
    public void Redirects_keep_credentials_only_for_an_HTTPS_upgrade_on_the_same_server(string from, string to, bool isElsewhere)
    {
        using var answer = new HttpResponseMessage(System.Net.HttpStatusCode.MovedPermanently) { Headers = { Location = new Uri(to) } };
        Assert.Equal(isElsewhere, Redirects.Next(new HttpCall(HttpMethod.Get, new Uri(from), null, null), answer)!.IsCrossOrigin);
    }

    Task<IReadOnlyList<IReadOnlyDictionary<string, object?>?>> IOffsetReader.ReadAsync(
        IReadOnlyList<IReadOnlyDictionary<string, object?>> partitions,
        CancellationToken cancellationToken
    ) => Task.FromResult<IReadOnlyList<IReadOnlyDictionary<string, object?>?>>([.. partitions.Select(_ => _offset)]);

    public async ValueTask DisposeAsync()
    {
        if (_task is not null)
            await _task.StopAsync();
    }

    private async Task<string[]> ReadAsync(HttpPeer api, int count, params (string Key, string Value)[] more) =>
        [.. (await ReadRecordsAsync(api, count, more)).Select(record => (string)record.Value!)];

    private static byte[] Compressed(string text)
    {
        var bytes = new MemoryStream();
        using (var gzip = new GZipStream(bytes, CompressionLevel.Fastest))
            gzip.Write(Encoding.UTF8.GetBytes(text));
        return bytes.ToArray();
    }

    // Returns the first records, or fewer than requested if no more arrive within two seconds.
    private async Task<List<SourceRecord>> ReadRecordsAsync(HttpPeer api, int count, params (string Key, string Value)[] more)
    {
        _task = new HttpSourceTask();
        var context = new SourceTaskContext
        {
            ConnectorName = "c",
            TaskNumber = 0,
            Offsets = this,
            Partitions = new() { Paused = (_, reason) => _waits.Add(reason) },
            Skip = _ => Interlocked.Increment(ref _skipped),
            Discard = _ => Interlocked.Increment(ref _skipped),
            Warns = warning => _warning = warning,
            Time = TimeProvider.System,
            Logger = NullLogger.Instance,
        };
        (string Key, string Value)[] standard =
        [
            ("url", api.Url),
            ("topic.name.pattern", "t"),
            ("request.interval.ms", "20"),
            ("http.response.value", "text"),
            ("retry.backoff.ms", "10"),
        ];
        await _task.StartAsync(
            context,
            more.Concat(standard).DistinctBy(pair => pair.Key).ToDictionary(pair => pair.Key, pair => pair.Value),
            TestContext.Current.CancellationToken
        );
        var records = new List<SourceRecord>();
        for (var empty = 0; records.Count < count && empty < 40; )
        {
            try
            {
                var polled = await _task.PollAsync(TestContext.Current.CancellationToken);
                records.AddRange(polled);
                empty = polled.Count == 0 ? empty + 1 : 0;
            }
            catch (RetriableException error)
            {
                if (!_waits.Contains(error.Message))
                    _waits.Add(error.Message);
                empty += 20;
            }
        }

        if (records.Count > 0)
            _offset = records[^1].SourceOffset;
        return records;
    }
}
