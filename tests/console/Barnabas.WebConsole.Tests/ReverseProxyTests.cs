using System.IO.Pipelines;
using System.Net;
using System.Text;
using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Records;

namespace Barnabas.WebConsole.Tests;

public sealed class ReverseProxyTests
{
    [Fact]
    public async Task A_name_with_a_slash_is_not_deleted_through_a_proxy_that_decodes_it()
    {
        await using var console = await SecuredConsole.StartAsync();
        (console.Connect.DecodesSlashes, console.Registry.DecodesSlashes) = (true, true);
        var admin = await console.SignInAsync("admin");
        foreach (var path in (string[])["/api/connect/connectors/%2F" + FakeConnect.Name, "/api/schemas/%2Forders-value"])
            Assert.Contains("decodes %2F", (await console.SendAsync(admin, "DELETE", path)).Text, StringComparison.Ordinal);
        Assert.All(console.Connect.Requests, request => Assert.Equal("GET", request.Method));
        Assert.All(console.Registry.Requests, request => Assert.StartsWith("GET ", request, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_name_with_a_slash_is_not_deleted_if_the_probe_of_the_proxy_fails_with_a_transient_error()
    {
        await using var console = await SecuredConsole.StartAsync();
        (console.Connect.DecodesSlashes, console.Registry.DecodesSlashes) = (true, true);
        var admin = await console.SignInAsync("admin");
        foreach (var status in (int[])[502, 503, 429, 408])
        {
            (console.Connect.SlashProbeStatus, console.Registry.Status) = (status, (HttpStatusCode)status);
            foreach (var path in (string[])["/api/connect/connectors/%2F" + FakeConnect.Name, "/api/schemas/%2Forders-value"])
                Assert.Matches($"(returned|HTTP) {status}", (await console.SendAsync(admin, "DELETE", path)).Text);
        }
        Assert.All(console.Connect.Requests, request => Assert.Equal("GET", request.Method));
        Assert.All(console.Registry.Requests, request => Assert.StartsWith("GET ", request, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Deleting_a_group_through_a_proxy_that_normalizes_paths_deletes_only_that_group()
    {
        await using var console = await SecuredConsole.StartAsync();
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [new("orders", 0)] = new(1) };
        string[] groups = ["/billing", "x/../billing", "a/b%2F%25?", "a%2Fb"];
        foreach (var group in groups)
            _ = (await console.Admin.AlterGroupOffsetsAsync(group, offsets)).Values.Single().Value;
        var admin = await console.SignInAsync("admin");
        foreach (var group in groups)
        {
            using var request = SlashEscaping.CreateRequest("DELETE", $"groups/{Uri.EscapeDataString(group)}");
            var segments = Uri.UnescapeDataString(request.RequestUri!.OriginalString).Split('/', StringSplitOptions.RemoveEmptyEntries);
            var path = "/api/" + string.Join('/', segments.Select(Uri.EscapeDataString));
            (string, string)? header = request.Headers.Contains(SlashEscaping.Header) ? (SlashEscaping.Header, "true") : null;
            using var response = await console.OpenAsync(admin, "DELETE", path, header: header);
            response.EnsureSuccessStatusCode();
        }
        Assert.Equal("billing", Assert.Single(await console.Admin.ListGroupsAsync([], [])).GroupId);
    }

    [Theory]
    [InlineData(false, false, "Partition 0 is offline.")]
    [InlineData(true, false, "Partition 0 is offline.")]
    [InlineData(false, true, "The download was canceled, the console stopped or the session ended.")]
    public async Task An_interrupted_export_ends_with_an_error_line_and_fails(bool isCsv, bool isCanceled, string reason)
    {
        Exception error = isCanceled ? new OperationCanceledException() : new KafkaException(ErrorCode.LeaderNotAvailable, reason);
        var records = AsyncEnumerable.Range(0, 2).Select(index => index == 0 ? PayloadTests.Create("tea").Source : throw error);
        using var file = new MemoryStream();
        var export = new RecordExport(new("", "", ""), new(new() { Topic = "t" }, null, TimeProvider.System), isKorean: false);
        using var output = new RecordFile(PipeWriter.Create(file), isCsv);
        await Assert.ThrowsAsync<IOException>(() => export.WriteAsync(records, output, CancellationToken.None));
        var lines = Encoding.UTF8.GetString(file.ToArray()).TrimEnd().Split('\n');
        Assert.Contains("tea", lines[^2], StringComparison.Ordinal);
        Assert.Equal($"ERROR: The export is incomplete. {reason}", lines[^1]);
    }
}
