using Barnabas.Server.Processes;

namespace Barnabas.Cli.Tests.Server;

public sealed class RunningNodesTests : IDisposable
{
    private static readonly NodeCommand Node = new("/srv/s1/server.properties", IsZooKeeper: false);

    private readonly string _directory = Directory.CreateTempSubdirectory().FullName;

    public RunningNodesTests()
    {
        File.WriteAllText(At("cmdline"), "barnabas\0kafka-server-start\0s1/server.properties\0");
        File.WriteAllText(At("environ"), $"BARNABAS_HOME={At("current")}\0");
        File.CreateSymbolicLink(At("exe"), At("broker10/libexec/barnabas"));
        File.CreateSymbolicLink(At("cwd"), "/srv");
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("broker10/libexec/barnabas")]
    [InlineData("broker10/libexec/barnabas (deleted)")]
    [InlineData("broker10/.build/cli/17-4/barnabas")]
    public void A_node_is_found_by_its_executable(string executable)
    {
        File.Delete(At("exe"));
        File.CreateSymbolicLink(At("exe"), At(executable));
        File.CreateSymbolicLink(At("link"), "broker10");
        File.CreateSymbolicLink(At("loop"), "loop");
        Assert.All(["broker10", "broker10/", "link"], home => Assert.Equal(Node, ProcessTable.Inspect(_directory, InstalledAt(home))));
        Assert.All(["broker1", "other", "loop", ""], home => Assert.Null(ProcessTable.Inspect(_directory, InstalledAt(home))));
    }

    [Fact]
    public void A_node_is_found_through_a_link_that_an_upgrade_has_repointed()
    {
        File.CreateSymbolicLink(At("current"), "next");
        Assert.Equal(Node, ProcessTable.Inspect(_directory, InstalledAt("current")));
    }

    [Fact]
    public void A_node_in_another_PID_namespace_is_skipped()
    {
        Directory.CreateDirectory(At("ns"));
        File.CreateSymbolicLink(At("ns/pid"), "pid:[1]");
        Assert.Null(ProcessTable.Inspect(_directory, InstalledAt("broker10")));
    }

    [Theory]
    [InlineData("cmdline")]
    [InlineData("exe")]
    [InlineData("cwd")]
    public void A_node_that_exits_during_the_search_is_skipped(string missing)
    {
        File.Delete(At(missing));
        Assert.Null(ProcessTable.Inspect(_directory, InstalledAt("broker10")));
    }

    [Theory]
    [InlineData("kafka-server-start -name kafka -loggc ./server.properties --override node.id=4")]
    [InlineData("kafka-run-class kafka.Kafka server.properties --override=broker.id=4")]
    public void The_file_and_the_node_id_are_found_among_other_arguments(string line)
    {
        Assert.True(NodeCommand.StartsNode(line.Split(' ')));
        Assert.Equal(Node with { NodeId = "4" }, NodeCommand.Parse(line.Split(' '), "/srv/s1"));
    }

    [Fact]
    public async Task A_registered_node_is_stopped_without_a_signal()
    {
        var (registry, stopped) = (new NodeRegistry(_directory), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        using var registration = registry.Register(new NodeRecord(int.MaxValue, At("current"), At("broker10"), Node), stopped.SetResult);
        Assert.Empty(registry.Find(InstalledAt("broker1")));
        Assert.Single(registry.Find(InstalledAt("current")));
        var node = Assert.Single(registry.Find(InstalledAt("broker10")));
        Assert.Equal((Node, true, false), (node.Command, node.IsRunning, stopped.Task.IsCompleted));

        Assert.True(node.TryStop());
        await stopped.Task;
        Assert.True(node.IsRunning);
        registration.Dispose();
        Assert.False(node.IsRunning);
        Assert.Empty(Directory.GetFiles(_directory, ".barnabas-*"));
    }

    [Fact]
    public void The_record_of_a_killed_node_is_deleted_even_if_its_process_id_is_in_use()
    {
        File.WriteAllBytes(At(".barnabas-1.node"), new NodeRecord(Environment.ProcessId, At("broker10"), At("broker10"), Node).Encode());
        SharedDirectoryFiles.CreateFifo(At(".barnabas-1.stop")).Dispose();
        // A process that another test is starting holds a copy of the descriptor until its exec.
        Assert.True(SpinWait.SpinUntil(() => new NodeRegistry(_directory).Find(InstalledAt("broker10")).Count == 0, TimeSpan.FromSeconds(30)));
        Assert.Empty(Directory.GetFiles(_directory, ".barnabas-*"));
    }

    [Fact]
    public void Links_and_invalid_records_in_the_registry_are_ignored()
    {
        using var unrelated = SharedDirectoryFiles.CreateFifo(At("unrelated"));
        File.WriteAllBytes(At(".barnabas-1.node"), new NodeRecord(int.MaxValue, At("broker10"), At("broker10"), Node).Encode());
        File.CreateSymbolicLink(At(".barnabas-1.stop"), At("unrelated"));
        using var second = SharedDirectoryFiles.CreateFifo(At(".barnabas-2.stop"));
        SharedDirectoryFiles.CreateFifo(At(".barnabas-2.node")).Dispose();
        using var third = SharedDirectoryFiles.CreateFifo(At(".barnabas-3.stop"));
        File.WriteAllText(At(".barnabas-3.node"), "7\0");
        Assert.Empty(new NodeRegistry(_directory).Find(InstalledAt("broker10")));
    }

    private string At(string name) => Path.Combine(_directory, name);

    private Installation InstalledAt(string home) => new(At(home), Path.Combine(At(home), "bin", "barnabas"));
}
