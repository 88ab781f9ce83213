namespace Barnabas.Tests.Support.Processes;

/// <summary>An installation with <c>bin/kafka-*.sh</c>: this checkout, a Barnabas package or Apache Kafka.</summary>
public sealed record Distribution(string Home)
{
    /// <summary>The root of the source checkout.</summary>
    public static string Checkout => Repository.Root;

    /// <summary>The installation under test: BARNABAS_DISTRIBUTION if set, otherwise this checkout.</summary>
    public static Distribution Barnabas { get; } =
        new(Environment.GetEnvironmentVariable("BARNABAS_DISTRIBUTION") is { Length: > 0 } folder ? folder : Checkout);

    /// <summary>Returns the Apache Kafka installation, or skips the calling test if it is missing.</summary>
    public static Distribution ApacheKafka()
    {
        var home = Path.Combine(Peers.Folder(), "kafka");
        Assert.SkipUnless(File.Exists(Path.Combine(home, "bin", "kafka-topics.sh")), $"no Apache Kafka in {home}");
        return new Distribution(home);
    }

    public string Tool(string name) => Path.Combine(Home, "bin", name + ".sh");

    public Task<CommandResult> RunAsync(string tool, params string[] arguments) => Command.RunAsync(Tool(tool), arguments);
}
