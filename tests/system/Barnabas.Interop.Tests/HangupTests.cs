namespace Barnabas.Interop.Tests;

/// <summary>Checks how a node handles SIGHUP, which it receives when its terminal is closed.</summary>
public sealed class HangupTests
{
    [Fact]
    public async Task SIGHUP_causes_a_controlled_shutdown()
    {
        using var folder = new DataFolder();
        using var node = await StartAsync(folder, "--default-signal=HUP");
        await HangUpAsync(node);
        Assert.Equal(0, await node.WaitForExitAsync());
        Assert.True(File.Exists(Path.Combine(folder.LogDirectory, ".kafka_cleanshutdown")));
    }

    [Fact]
    public async Task A_node_under_nohup_ignores_SIGHUP()
    {
        using var folder = new DataFolder();
        using var node = await StartAsync(folder, "nohup");
        await HangUpAsync(node);
        (await Distribution.Barnabas.RunAsync("kafka-topics", "--bootstrap-server", $"localhost:{folder.Port}", "--create", "--topic", "t")).EnsureSuccess();
        Assert.Equal(0, await node.EndAsync());
    }

    // The first line of output is the process ID.
    private static async Task<PrintingProcess> StartAsync(DataFolder folder, string envArgument)
    {
        string[] format = ["format", "--standalone", "-t", "MkU3OEVBNTcwNTJENDM2Qg", "-c", folder.Properties];
        (await Distribution.Barnabas.RunAsync("kafka-storage", format)).EnsureSuccess();
        const string Script = """echo $$; export LOG_DIR="$0"; exec env "$@" """;
        return new("sh", "-c", Script, folder.Path, envArgument, Distribution.Barnabas.Tool("kafka-server-start"), folder.Properties);
    }

    private static async Task HangUpAsync(PrintingProcess node)
    {
        await node.WaitForAsync(line => line.Contains("Kafka Server started", StringComparison.Ordinal));
        (await Command.RunAsync("kill", ["-HUP", node.Lines[0]])).EnsureSuccess();
    }
}
