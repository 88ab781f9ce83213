using System.Globalization;

namespace Barnabas.Interop.Tests;

/// <summary>A fault injection target: a single node or a three-node cluster.</summary>
internal abstract class FaultTarget : IAsyncDisposable
{
    /// <summary>The number of faults that a test injects: BARNABAS_STRIKES, or 3.</summary>
    public static int FaultCount =>
        Environment.GetEnvironmentVariable("BARNABAS_STRIKES") is { Length: > 0 } asked ? int.Parse(asked, CultureInfo.InvariantCulture) : 3;

    public abstract string Bootstrap { get; }

    /// <summary>Injects a fault into one node, then restores the node.</summary>
    /// <returns>A description of the fault.</returns>
    public abstract Task<string> InjectFaultAsync(Random random);

    public abstract ValueTask DisposeAsync();

    public static async Task<FaultTarget> StartOneAsync(params string[] settings)
    {
        var folder = new DataFolder(settings);
        return new One(folder, await ServerProcess.StartAsync(Distribution.Barnabas, folder));
    }

    public static async Task<FaultTarget> StartThreeAsync(params string[] settings) =>
        new Three(await NodeCluster.StartAsync([Distribution.Barnabas, Distribution.Barnabas, Distribution.Barnabas], settings));

    private sealed class One(DataFolder folder, ServerProcess server) : FaultTarget
    {
        public override string Bootstrap => server.Bootstrap;

        public override async Task<string> InjectFaultAsync(Random random)
        {
            await server.DisposeAsync();
            server = await ServerProcess.StartAsync(Distribution.Barnabas, folder);
            return "killed";
        }

        public override async ValueTask DisposeAsync()
        {
            await server.DisposeAsync();
            folder.Dispose();
        }
    }

    private sealed class Three(NodeCluster cluster) : FaultTarget
    {
        private const int MaxOutageMs = 4000;

        public override string Bootstrap => cluster.Bootstrap;

        public override async Task<string> InjectFaultAsync(Random random)
        {
            // Wait for a full ISR so that writes continue during the fault. With one in-sync replica they would block, which weakens the test.
            await cluster.AwaitInSyncAsync();
            var node = random.Next(3);
            var away = TimeSpan.FromMilliseconds(random.Next(MaxOutageMs));
            switch (random.Next(3))
            {
                case 0:
                    await cluster.KillAsync(node);
                    // The duration of the fault.
                    await Task.Delay(away, TestContext.Current.CancellationToken);
                    await cluster.RestartAsync(node);
                    return $"node {node + 1} killed for {away.TotalMilliseconds} ms";
                case 1:
                    await cluster.PauseAsync(node, away);
                    return $"node {node + 1} stopped for {away.TotalMilliseconds} ms";
                default:
                    await cluster.CutAsync(node, away);
                    return $"node {node + 1} unreachable for {away.TotalMilliseconds} ms";
            }
        }

        public override ValueTask DisposeAsync() => cluster.DisposeAsync();
    }
}
