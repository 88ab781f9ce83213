using Barnabas.Confluent.Tests.Support;
using Programs;

namespace Barnabas.Confluent.Tests;

/// <summary>
/// Checks that the same source produces the same output with Barnabas.Confluent and Confluent.Kafka. The expected output is in <c>Programs/written</c>.
/// </summary>
public sealed class SameProgramTests(ConfluentKafka confluentKafka)
{
    public static TheoryData<string> Names => new(Scenarios.All.Keys);

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Output_with_Barnabas_Confluent_matches_the_expected_output(string name)
    {
        await using var broker = await Brokers.StartAsync();
        await using var written = new StringWriter();
        await Task.Factory.StartNew(() => Scenarios.All[name](broker.BootstrapServers, new Notebook(written)), TaskCreationOptions.LongRunning);
        Assert.Equal(await ExpectedAsync(name), written.ToString());
    }

    [Theory]
    [MemberData(nameof(Names))]
    [LongScenario]
    public async Task Output_with_Confluent_Kafka_matches_the_expected_output(string name)
    {
        await confluentKafka.FolderAsync();
        await using var broker = await Brokers.StartAsync();
        Assert.Equal(await ExpectedAsync(name), await confluentKafka.RunAsync(name, broker.BootstrapServers));
    }

    private static Task<string> ExpectedAsync(string name) =>
        File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Programs", "written", $"{name}.txt"), TestContext.Current.CancellationToken);
}
