using System.Collections.Concurrent;
using System.Reflection;
using System.Text;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Herding;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Testing;
using Settings = System.Collections.Generic.Dictionary<string, string>;

namespace Barnabas.Connect.Tests.Kit;

/// <summary>The operations of <see cref="ConnectorHarness"/> that the conformance check does not use.</summary>
public sealed class ConnectorHarnessTests
{
    private readonly ConcurrentQueue<string> _items = [];

    [Fact]
    public async Task Altered_and_reset_offsets_decide_where_a_source_resumes()
    {
        foreach (var item in (string[])["a", "b", "c"])
            _items.Enqueue(item);
        await using var connect = await ConnectorHarness.StartAsync(Source, new() { Plugins = [() => new UpperCase()] });
        await connect.ConfigureAsync(new Settings { ["value.converter"] = typeof(UpperCase).FullName! });
        await connect.ReadAsync("items", 3);
        await connect.StopAsync();
        var (partition, offset) = Assert.Single(await connect.GetOffsetsAsync());
        Assert.Equal(3L, offset!["next"]);

        await connect.AlterOffsetAsync(partition, new Dictionary<string, object?> { ["next"] = 2L });
        await connect.ResumeAsync();
        await connect.ReadAsync("items", 4);
        await connect.StopAsync();
        await connect.ResetOffsetsAsync();
        await connect.ResumeAsync();

        Assert.Equal("A B C C A B C", string.Join(' ', await connect.ReadValuesAsync("items", 7)));
    }

    [Fact]
    public async Task A_crash_skips_the_final_commit_and_a_restart_does_not()
    {
        _items.Enqueue("a");
        var worker = new Settings { ["offset.flush.interval.ms"] = "3600000" };
        await using var connect = await ConnectorHarness.StartAsync(Source, new() { WorkerProperties = worker });
        await connect.ConfigureAsync(new Settings());
        await connect.ReadAsync("items", 1);

        await connect.CrashAsync();
        await connect.ReadAsync("items", 2);
        Assert.Empty(await connect.GetOffsetsAsync());

        await connect.RestartAsync();
        _items.Enqueue("b");
        Assert.Equal(["a", "a", "b"], await connect.ReadValuesAsync("items", 3));
    }

    [Fact]
    public async Task Errant_records_are_read_as_dead_letters()
    {
        await using var connect = await ConnectorHarness.StartAsync(() => new MemorySink(_items, Fault.None));
        await connect.ProduceAsync("items", "good", "bad");
        await connect.ConfigureAsync(
            new Settings
            {
                ["topics"] = "items",
                ["errors.tolerance"] = "all",
                ["errors.deadletterqueue.topic.name"] = "dead",
            }
        );

        Assert.Equal("bad"u8.ToArray(), Assert.Single(await connect.ReadDeadLettersAsync(1)).Value);
        await connect.WaitUntilAsync("the good record is stored", () => _items.Contains("good"));
    }

    [Fact]
    public async Task ReadAsync_throws_with_the_trace_of_a_failed_task_and_reconfiguration_recovers_the_task()
    {
        await using var connect = await ConnectorHarness.StartAsync(Source);
        await Assert.ThrowsAsync<RestException>(() => connect.ConfigureAsync(new Settings { ["limit"] = "many" }));
        await connect.ConfigureAsync(new Settings { ["server"] = "not an endpoint" });

        var error = await Assert.ThrowsAsync<ConnectorTestException>(() => connect.ReadAsync("items", 1));
        Assert.StartsWith("The connector failed while the test waited until topic items has 1 record(s); it has 0.", error.Message, StringComparison.Ordinal);
        Assert.Matches(@"task 0: FAILED on \S+\nSystem.FormatException", error.Message);

        await connect.ConfigureAsync(new Settings());
        await connect.WaitForStateAsync(RunState.Running);
    }

    [Fact]
    public void The_harness_proxies_override_every_virtual_method_of_the_SDK_base_classes()
    {
        var proxies = typeof(ConnectorHarness)
            .Assembly.GetTypes()
            .Where(type => type.IsSubclassOf(typeof(Connector)) || type.IsSubclassOf(typeof(SinkTask)) || type.Name == "BothCommitsProxy");
        Assert.Equal(4, proxies.Count());
        Assert.Empty(
            from proxy in proxies
            from method in proxy.GetMethods(BindingFlags.Public | BindingFlags.Instance)
            where method.IsVirtual && method.DeclaringType!.Assembly == typeof(Connector).Assembly
            select $"{proxy.Name}.{method.Name}"
        );
    }

    private MemorySource Source() => new(_items, Fault.None, Task.CompletedTask);

    private sealed class UpperCase : IConverter
    {
        public void Configure(IReadOnlyDictionary<string, string> configs, bool isKey) => Assert.False(isKey);

        public byte[]? FromConnectData(string topic, ConnectHeaders headers, Schema? schema, object? value) =>
            Encoding.UTF8.GetBytes(((string)value!).ToUpperInvariant());

        public SchemaAndValue ToConnectData(string topic, ConnectHeaders headers, byte[]? bytes) => throw new NotSupportedException();
    }
}
