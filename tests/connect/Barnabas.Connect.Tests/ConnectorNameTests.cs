using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Connect.Tests.Support;
using Barnabas.Web.Rest;

namespace Barnabas.Connect.Tests;

/// <summary>Tests for unusual connector names and request bodies.</summary>
public sealed class ConnectorNameTests
{
    private static readonly JsonObject Config = new()
    {
        ["connector.class"] = "FileStreamSource",
        ["file"] = "/dev/null",
        ["topic"] = "t",
    };

    [Fact]
    public async Task Connectors_with_special_characters_in_their_names_can_be_created_read_and_deleted()
    {
        await using var worker = await TestWorker.StartAsync(isDistributed: false);
        foreach (var name in (string[])["a/b", "/", "a//b", "a%2Fb", "%", "a\\b", "a b", "a?b#c", "<b>\"'&;+", "{x}", "é😀", "tasks", new string('x', 300)])
        {
            var path = "/connectors/" + Uri.EscapeDataString(name);
            var (created, body) = await worker.SendAsync(
                HttpMethod.Post,
                "/connectors",
                new JsonObject { ["name"] = name, ["config"] = Config.DeepClone() }.ToJsonString()
            );
            Assert.Equal((HttpStatusCode.Created, name), (created, (string?)body!["name"]));
            Assert.Equal((name, name), ((string?)(await worker.GetAsync(path)).Body!["name"], (string?)(await worker.GetAsync("/connectors")).Body![0]));
            Assert.Equal((name, HttpStatusCode.NoContent), (name, (await worker.SendAsync(HttpMethod.Delete, path)).Status));
        }
    }

    [Theory]
    [InlineData("/connectors/../status", "connectors", "..", "status")]
    [InlineData("/connectors/%2E/", "connectors", ".")]
    [InlineData("/connectors/a%2F%25%5C", "connectors", "a/%\\")]
    public void Path_parsing_preserves_dot_segments_and_decodes_escaped_characters(string path, params string[] segments) =>
        Assert.Equal(segments, UrlText.Path(path));

    [Theory]
    [InlineData(
        "\uFEFF{\"name\":\"x\",\"config\":{\"connector.class\":\"FileStreamSource\",\"file\":\"/dev/null\",\"topic\":\"a\",\"topic\":\"b\",\"tasks.max\":1}}",
        "b"
    )]
    [InlineData("{\"name\":7,\"name\":\" x \",\"config\":{\"connector.class\":\"FileStreamSource\",\"file\":\"/dev/null\",\"topic\":\"a\"}}", "a")]
    public async Task Request_body_may_have_a_byte_order_mark_and_duplicate_keys(string body, string topic)
    {
        await using var worker = await TestWorker.StartAsync(isDistributed: false);
        var (status, answer) = await worker.SendAsync(HttpMethod.Post, "/connectors", body);
        Assert.Equal((HttpStatusCode.Created, "x", topic), (status, (string?)answer!["name"], (string?)answer["config"]!["topic"]));
    }

    [Fact]
    public void Request_body_is_UTF8_unless_it_has_a_byte_order_mark()
    {
        const string Json = "{\"é\":1}";
        Encoding[] encodings =
        [
            Encoding.UTF8,
            Encoding.Unicode,
            Encoding.BigEndianUnicode,
            Encoding.UTF32,
            new UTF32Encoding(bigEndian: true, byteOrderMark: true),
        ];
        foreach (var encoding in encodings)
            Assert.Equal(Json, Read([.. encoding.GetPreamble(), .. encoding.GetBytes(Json)]));
        Assert.Contains("not valid UTF-8", Assert.Throws<Web.HttpException>(() => Read(Encoding.Latin1.GetBytes(Json))).Message);
        Assert.Contains("without a byte order mark", Assert.Throws<Web.HttpException>(() => Read(Encoding.Unicode.GetBytes(Json))).Message);

        static string Read(byte[] body) =>
            new Web.HttpRequest
            {
                Method = "POST",
                Target = "/",
                Headers = new Dictionary<string, string>(),
                Remote = IPAddress.Loopback,
                Body = body,
            }.ReadText();
    }

    [Fact]
    public void Query_parsing_decodes_names_and_values() => Assert.Equal([new("a b", "é+&"), new("c", "")], UrlText.Query("a+b=%C3%A9%2B%26&&c"));

    [Theory]
    [InlineData("/a%")]
    [InlineData("/a%4g")]
    [InlineData("/a%FF")]
    [InlineData("/a%C3/%A9")]
    public void An_invalid_escape_is_rejected(string text)
    {
        Assert.Throws<Web.HttpException>(() => UrlText.Path(text));
        Assert.Throws<Web.HttpException>(() => UrlText.Query(text));
    }
}
