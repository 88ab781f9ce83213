namespace Barnabas.Storage.Tests.Interop;

/// <summary>Runs the client in <c>KafkaExchange.java</c> against Apache Kafka.</summary>
internal static class KafkaExchange
{
    /// <summary>Starts a node on a directory, runs the client against it and returns the client's output.</summary>
    /// <param name="directory">The parent directory of <c>logs</c>.</param>
    /// <param name="verb"><c>write</c> or <c>read</c>.</param>
    /// <param name="kill">Whether to stop the node with SIGKILL instead of SIGTERM.</param>
    public static async Task<string> RunAsync(string directory, string verb, bool kill)
    {
        string[] settings = ["transaction.state.log.num.partitions=1", "group.coordinator.append.linger.ms=0"];
        var client = Path.Combine(AppContext.BaseDirectory, "Interop", "KafkaExchange.java");
        var output = "";
        await ApacheKafka.ServeDirectoryAsync(directory, settings, kill, async address => output = await ApacheKafka.JavaAsync(client, verb, address));
        return output;
    }
}
