using System.Text.Json;
using Barnabas.Client.Admin;
using Barnabas.Operations.Mirroring;
using Barnabas.Protocol.Acls;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Tests;

public sealed class MirrorRouteTests : IAsyncLifetime
{
    private const string IndexA = "mm2-offset-index.A.internal";
    private const string IndexB = "mm2-offset-index.B.internal";
    private static readonly TopicReport Orders = new("orders", "orders", 1, 0, 0, 0, 5, "");

    private SecuredConsole _console = null!;
    private string _admin = null!;

    public async ValueTask InitializeAsync()
    {
        _console = await SecuredConsole.StartAsync();
        (await _console.Admin.CreateTopicsAsync([new NewTopic { Name = IndexA }, new NewTopic { Name = IndexB }])).ThrowIfAnyFailed();
        _admin = await _console.SignInAsync("admin");
        await WaitForIndexesAsync(_admin, IndexA, IndexB);
    }

    public ValueTask DisposeAsync() => _console.DisposeAsync();

    [Fact]
    public async Task A_flow_combines_its_tasks_and_lists_paused_topics_first()
    {
        await ReportAsync(IndexA, 0, TimeSpan.Zero, Orders, new("moved", "A.moved", 0, 0, 0, 1, 9, ""), new("wide", "A.wide", 1, 1, 0, 0, 3, "Too large."));
        await ReportAsync(IndexA, 1, TimeSpan.Zero, Orders, new("returned", "A.returned", 0, 0, 1, 0, 9, ""));

        var flow = await DescribeAsync(_admin, IndexA);
        Assert.True(flow.IsRunning);
        Assert.Equal(
            [
                new("wide", "A.wide", false, MirrorTopicState.Paused, 3, "Too large."),
                new("moved", "A.moved", false, MirrorTopicState.Promoted, null, ""),
                new("orders", "orders", true, MirrorTopicState.Copying, 10, ""),
                new MirrorTopicRow("returned", "A.returned", false, MirrorTopicState.Standby, null, ""),
            ],
            flow.Topics.Rows
        );
        var page = (await DescribeAsync(_admin, $"{IndexA}?skip=2&most=1")).Topics;
        Assert.Equal(("orders", 4), (Assert.Single(page.Rows).Topic, page.Total));
        Assert.True(await DescribeAsync(_admin, IndexB) is { IsRunning: false, ReportAgeSeconds: null, Failure: null });
        Assert.Equal(404, (await _console.SendAsync(_admin, "GET", "/api/mirroring/orders")).Status);
    }

    [Fact]
    public async Task A_flow_with_an_old_report_is_stopped_until_the_cached_read_expires()
    {
        await ReportAsync(IndexA, 0, TimeSpan.FromMinutes(10), Orders);
        var begin = _console.Clock.GetTimestamp();
        var flow = await DescribeAsync(_admin, IndexA);
        Assert.InRange(flow.ReportAgeSeconds!.Value, 600, 700);
        Assert.True(flow is { IsRunning: false, Topics.Rows: [{ State: MirrorTopicState.Stopped, Lag: 5 }] });

        await ReportAsync(IndexA, 0, TimeSpan.Zero, Orders);
        Assert.True(!(await DescribeAsync(_admin, IndexA)).IsRunning || _console.Clock.GetElapsedTime(begin) >= TimeSpan.FromSeconds(5));
        _console.Clock.Skip(TimeSpan.FromSeconds(5));
        Assert.True((await DescribeAsync(_admin, IndexA)).IsRunning);
    }

    [Fact]
    public async Task A_denied_or_invalid_index_fails_only_its_flow()
    {
        await ReportAsync(IndexA, 0, TimeSpan.Zero, Orders);
        await _console.ProduceAsync(IndexB, new FlowReport(0, 0, 0, []).Key(), [1]);
        Assert.StartsWith($"Failed to read the flow's offset index: {IndexB}.", (await DescribeAsync(_admin, IndexB)).Failure, StringComparison.Ordinal);
        Assert.True((await DescribeAsync(_admin, IndexA)).IsRunning);

        await _console.AllowAsync("alice", AclOperation.Describe, ResourceType.Topic, IndexA);
        var alice = await _console.SignInAsync("alice");
        await WaitForIndexesAsync(alice, IndexA);
        var denied = await DescribeAsync(alice, IndexA);
        Assert.Equal(($"You need the READ permission on the flow's offset index: {IndexA}", 0), (denied.Failure, denied.Topics.Total));
        Assert.Equal(404, (await _console.SendAsync(alice, "GET", $"/api/mirroring/{IndexB}")).Status);
    }

    private Task ReportAsync(string index, int task, TimeSpan age, params TopicReport[] topics)
    {
        var report = new FlowReport(task, 0, (DateTimeOffset.UtcNow - age).ToUnixTimeMilliseconds(), topics);
        return _console.ProduceAsync(index, report.Key(), report.Value());
    }

    private Task WaitForIndexesAsync(string cookie, params string[] indexes) =>
        Wait.UntilAsync(async () =>
            JsonSerializer
                .Deserialize((await _console.SendAsync(cookie, "GET", "/api/mirroring")).Text, ConsoleJson.Default.MirrorIndexList)!
                .Rows.Select(row => row.Topic)
                .SequenceEqual(indexes)
        );

    private async Task<MirrorFlow> DescribeAsync(string cookie, string path)
    {
        var (status, text) = await _console.SendAsync(cookie, "GET", $"/api/mirroring/{path}");
        Assert.True(status == 200, text);
        return JsonSerializer.Deserialize(text, ConsoleJson.Default.MirrorFlow)!;
    }
}
