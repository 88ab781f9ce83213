using Barnabas.Cli.Tests.Mirror.Support;
using Barnabas.Client.Producer;
using Barnabas.Protocol.Records;
using static Barnabas.Cli.Tests.Mirror.Support.MirroredCluster;

namespace Barnabas.Cli.Tests.Mirror.Legacy;

public sealed class LegacyMirrorTests : IAsyncLifetime
{
    private const string Group = "mirror";

    private MirroredCluster _source = null!;
    private MirroredCluster _target = null!;

    public async ValueTask InitializeAsync() => (_source, _target) = (await StartAsync(), await StartAsync());

    public async ValueTask DisposeAsync()
    {
        await _source.DisposeAsync();
        await _target.DisposeAsync();
    }

    [Fact]
    public async Task Selected_topics_are_copied_and_a_restart_repeats_nothing()
    {
        await _source.CreateAsync("orders", 4);
        await _source.WriteAsync("orders", Numbers(0, 100));
        await _source.WriteAsync("orders2", "not selected");
        await _source.WriteAsync([
            new ProducerRecord<string?, string?>("users", "k", null) { Timestamp = 1234, Headers = [new RecordHeader("h", "v"u8.ToArray())] },
        ]);
        await using (var first = Start("--whitelist", "orders, users", "--num.streams", "2", "--new.consumer"))
        {
            await _target.UntilCountAsync(first, "orders", 100);
            await _target.UntilCountAsync(first, "users", 1);
            await first.StopAsync();
        }

        await _source.WriteAsync("orders", Numbers(100, 50));
        await using var second = Start("--include", "orders|users", "--whitelist", "orders2", "--offset.commit.interval.ms", "10");
        await second.UntilAsync("all offsets are committed", async () => await _source.CommittedAsync(Group, "orders") == 150);

        Assert.Equal(Numbers(0, 150), await _target.ValuesAsync("orders"));
        var user = Assert.Single(await _target.ReadAsync("users"));
        Assert.Equal(("k", null, 1234, "h"), (user.Key, user.Value, user.Timestamp, Assert.Single(user.Headers).Key));
        Assert.False(await _target.HasAsync("orders2"));
    }

    [Fact]
    public async Task The_start_position_is_committed_so_that_a_restart_at_the_latest_offset_skips_nothing()
    {
        await _source.CreateAsync("orders", 1);
        await _source.WriteAsync("orders", Numbers(0, 5));
        string[] consumer = [$"bootstrap.servers={_source.Servers}", $"group.id={Group}", "auto.offset.reset=latest"];
        string[] producer = [$"bootstrap.servers={_target.Servers}"];
        await using (var first = RunningMirror.Legacy(consumer, producer, "--include", "orders"))
        {
            await first.UntilAsync("the start is committed", async () => await _source.CommittedAsync(Group, "orders") == 5);
            await first.StopAsync();
        }

        await _source.WriteAsync("orders", Numbers(5, 3));
        await using var second = RunningMirror.Legacy(consumer, producer, "--include", "orders");
        await _target.UntilCountAsync(second, "orders", 3);

        Assert.Equal(Numbers(5, 3), await _target.ValuesAsync("orders"));
    }

    [Fact]
    public async Task A_rebalance_flushes_the_producer_before_it_commits()
    {
        await _source.CreateAsync("orders", 2);
        await _source.WriteAsync("orders", Numbers(0, 100));

        // Only a flush sends the records within the test's lifetime. The mirror creates the target topic when it enqueues the first one.
        string[] producer = [$"bootstrap.servers={_target.Servers}", "linger.ms=600000"];
        await using var first = RunningMirror.Legacy(Consumer(), producer, "--include", "orders", "--offset.commit.interval.ms", "600000");
        await first.UntilAsync("it has consumed records", () => _target.HasAsync("orders"));
        await using var second = RunningMirror.Legacy(Consumer(), producer, "--include", "orders", "--offset.commit.interval.ms", "10");
        await first.UntilAsync("offsets are committed", async () => await _source.CommittedAsync(Group, "orders") > 0);

        var committed = await _source.CommittedAsync(Group, "orders");
        Assert.InRange((await _target.ValuesAsync("orders")).Length, committed, 100);
        await first.StopAsync();
        await second.UntilAsync("all offsets are committed", async () => await _source.CommittedAsync(Group, "orders") == 100);
        Assert.Equal(Numbers(0, 100), await _target.ValuesAsync("orders"));
    }

    [Fact]
    public async Task A_failed_send_stops_the_mirror_without_a_commit_unless_abort_is_disabled()
    {
        await _target.CreateAsync("orders", 1, ("max.message.bytes", "1000"));
        await _source.WriteAsync("orders", "0", new string('x', 20_000), "2");

        await using var aborting = Start("--include", "orders", "--offset.commit.interval.ms", "0");
        Assert.Equal(1, await aborting.Exit);
        Assert.Contains("Failed to send the record at offset 1 of orders-0", aborting.Output, StringComparison.Ordinal);
        Assert.InRange(await _source.CommittedAsync(Group, "orders"), 0, 1);

        await using var skipping = Start("--include", "orders", "--offset.commit.interval.ms", "0", "--abort.on.send.failure", "false");
        await skipping.UntilAsync("all offsets are committed", async () => await _source.CommittedAsync(Group, "orders") == 3);
        await skipping.StopAsync();
        Assert.Contains("Skipped the record at offset 1 of orders-0", skipping.Output, StringComparison.Ordinal);
        Assert.Equal(["0", "2"], (await _target.ValuesAsync("orders")).Distinct());
    }

    [Theory]
    [InlineData("--include a --message.handler com.example.Rename", "--message.handler com.example.Rename is not supported")]
    [InlineData("--include a --consumer.rebalance.listener com.example.Listener", "--consumer.rebalance.listener com.example.Listener is not supported")]
    [InlineData("--num.streams 1", "include list must be specified")]
    [InlineData("--include a --num.streams 0", "--num.streams must be at least 1")]
    [InlineData("--include *", "* is an invalid regex")]
    [InlineData("--include a --abort.on.send.failure no", "must be true or false")]
    public async Task Invalid_options_are_rejected_by_name(string arguments, string expected)
    {
        await using var mirror = Start(arguments.Split(' '));
        Assert.Equal(1, await mirror.Exit);
        Assert.Contains(expected, mirror.Output, StringComparison.Ordinal);
    }

    private string[] Consumer() =>
        [$"bootstrap.servers={_source.Servers}", $"group.id={Group}", "heartbeat.interval.ms=100", "enable.auto.commit=true", "auto.commit.interval.ms=1"];

    private RunningMirror Start(params string[] arguments) => RunningMirror.Legacy(Consumer(), [$"bootstrap.servers={_target.Servers}"], arguments);
}
