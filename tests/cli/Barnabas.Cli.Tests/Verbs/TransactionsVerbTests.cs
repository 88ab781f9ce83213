using Barnabas.Cli.Tests.Support;

namespace Barnabas.Cli.Tests.Verbs;

/// <summary>Compares kafka-transactions with the output of Apache Kafka 4.3.1 (golden/transactions).</summary>
public sealed class TransactionsVerbTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    private const string Separator = "=== ";

    public static TheoryData<string> Calls => [.. Golden.Keys];

    private static Dictionary<string, string> Golden { get; } = Read();

    [Theory]
    [MemberData(nameof(Calls))]
    public async Task Usage_and_argument_errors_match_Kafka(string call)
    {
        var run = await VerbRun.RunAsync(["kafka-transactions", .. call.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);
        var kafka = Golden[call].Split(["\n--out\n", "--err\n"], StringSplitOptions.None);
        Assert.Equal(kafka[0], $"rc {run.Status}");
        KafkaUsage.AssertMatches(kafka[1], run.Out);
        KafkaUsage.AssertMatches(kafka[2], run.KafkaError);
    }

    [Theory]
    [InlineData("-v")]
    [InlineData("--version")]
    public async Task The_version_option_works_without_a_bootstrap_server(string option)
    {
        var run = await VerbRun.RunAsync("kafka-transactions", option);
        Assert.Equal(0, run.Status);
        Assert.Matches("^4\\.3\\.1 \\(Barnabas [0-9]+(\\.[0-9]+){3}, commit ([0-9a-f]{8}|unknown)\\)\n$", run.Out);
    }

    [Fact]
    public async Task Describe_reports_an_unknown_transactional_id()
    {
        var run = await broker.RunAsync("kafka-transactions", "describe", "--transactional-id", "nobody");
        Assert.Equal(1, run.Status);
        Assert.StartsWith("Failed to describe transaction state of transactional-id `nobody`: ", run.Error, StringComparison.Ordinal);
        Assert.EndsWith(". Enable debug logging for additional detail.\n", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task List_prints_only_the_header_if_there_are_no_transactions() =>
        Assert.Equal((0, "TransactionalId\tCoordinator\tProducerId\tTransactionState\t\n"), await StatusAndOutAsync("list"));

    [Fact]
    public async Task Abort_fails_if_no_open_transaction_starts_at_the_offset()
    {
        await broker.RunAsync("kafka-topics", "--create", "--topic", "nothing-open");
        var run = await broker.RunAsync("kafka-transactions", "abort", "--topic", "nothing-open", "--partition", "0", "--start-offset", "5");
        Assert.Equal((1, "Could not find any open transactions starting at offset 5 on partition nothing-open-0\n"), (run.Status, run.Error));
    }

    private async Task<(int Status, string Out)> StatusAndOutAsync(params string[] arguments)
    {
        var run = await broker.RunAsync("kafka-transactions", arguments);
        return (run.Status, run.Out);
    }

    private static Dictionary<string, string> Read()
    {
        var calls = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var part in File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "golden", "transactions", "arguments.txt")).Split("\n" + Separator))
        {
            var text = part.StartsWith(Separator, StringComparison.Ordinal) ? part[Separator.Length..] : part;
            var end = text.IndexOf('\n', StringComparison.Ordinal);
            calls[text[..end]] = text[(end + 1)..].TrimEnd('\n') + "\n";
        }

        return calls;
    }
}
