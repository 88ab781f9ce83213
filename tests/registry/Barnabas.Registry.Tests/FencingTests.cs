using Barnabas.Client;
using Barnabas.Registry.Rules;
using Barnabas.Registry.State;
using Barnabas.Registry.Store;
using Barnabas.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using static Barnabas.Registry.Tests.RegistryApi;

namespace Barnabas.Registry.Tests;

public sealed class FencingTests
{
    public static TheoryData<int> Seeds() => [.. TestSeeds.Range(LongScenario.IsIncluded ? 1 : 0, regressions: [2, 3])];

    [Theory]
    [MemberData(nameof(Seeds))]
    public Task No_id_is_lost_or_assigned_twice_under_kills_pauses_and_partitions(int seed) => Simulation.RunAsync(seed, async simulation =>
        {
            var (acknowledged, attempts) = (new List<SchemaVersion>(), 0);
            var instances = Enumerable.Range(1, 3).Select(number => simulation.StartProcess($"registry{number}", RunAsync)).ToList();
            Assert.True(await simulation.WaitUntilAsync(() => acknowledged.Count >= 150, TimeSpan.FromMinutes(30)));
            await simulation.EndFaultsAsync();
            instances.ForEach(instance => instance.Kill());

            Assert.Distinct(acknowledged.Select(version => version.Id));
            await using var store = await OpenAsync(simulation.BootstrapServers, simulation.Environment);
            Assert.All(acknowledged, version => Assert.Equal([version], store.State.Schemas.WithId(".", version.Id)));

            // The log also has the aborted records, which another registry would read.
            var log = await SchemasTopic.ReadAsync(simulation.BootstrapServers, simulation.Environment);
            var written = log.Select(record => record.Decode()).OfType<SchemaRecord>().Select(record => (record.Value!.Id, record.Value.Content));
            Assert.Distinct(written.Distinct().Select(schema => schema.Id));

            async Task RunAsync(ClientEnvironment environment)
            {
                for (SchemaStore? own = null; ; await Task.Delay(TimeSpan.FromMilliseconds(simulation.Random.Next(3000)), environment.Time))
                {
                    try
                    {
                        own ??= await OpenAsync(simulation.BootstrapServers, environment);
                        var request = Request($"s{++attempts % 4}", AvroRecord($"f{attempts}?"));
                        acknowledged.Add(await own.WriteAsync(() => Registration.Decide(own.State, request)));
                    }
                    catch (RegistryException error) when (error.Status == 500)
                    {
                        simulation.Tell(error.Message);
                    }
                }
            }
        });

    [Fact]
    public Task A_writer_that_is_paused_after_choosing_an_id_chooses_again() =>
        Simulation.RunAsync(1, new SimulationOptions { HasFaults = false }, async simulation =>
        {
            var (chosen, result) = (new List<int>(), 0);
            SimulationProcess? slow = null;
            slow = simulation.StartProcess("slow", async environment =>
            {
                await using var own = await OpenAsync(simulation.BootstrapServers, environment);
                await own.WriteAsync(() => Registration.Decide(own.State, Request("a", "\"int\"")));
                result = (await own.WriteAsync(DecideAndPause)).Id;

                Change<SchemaVersion> DecideAndPause()
                {
                    var change = Registration.Decide(own.State, Request("b", "\"long\""));
                    chosen.Add(change.Result.Id);
                    if (chosen.Count == 1)
                        slow!.Pause();
                    return change;
                }
            });
            Assert.True(await simulation.WaitUntilAsync(() => chosen.Count > 0, TimeSpan.FromMinutes(1)));
            await using var other = await OpenAsync(simulation.BootstrapServers, simulation.Environment);
            Assert.Equal(2, (await other.WriteAsync(() => Registration.Decide(other.State, Request("c", "\"string\"")))).Id);
            slow.Resume();

            Assert.True(await simulation.WaitUntilAsync(() => result > 0, TimeSpan.FromMinutes(1)));
            Assert.Equal((2, 3), (chosen[0], result));
        });

    [Fact]
    public Task Competing_deletes_of_the_latest_version_each_remove_one_version() =>
        Simulation.RunAsync(1, new SimulationOptions { HasFaults = false }, async simulation =>
        {
            await using var first = await OpenAsync(simulation.BootstrapServers, simulation.Environment);
            await using var second = await OpenAsync(simulation.BootstrapServers, simulation.Environment);
            for (var number = 1; number <= 30; number++)
                await first.WriteAsync(() => Registration.Decide(first.State, Request("s", AvroRecord($"f{number}?"))));

            var deleted = await Task.WhenAll(
                Enumerable
                    .Range(0, 20)
                    .Select(number => number % 2 == 0 ? first : second)
                    .Select(store => store.WriteAsync(() => Deletion.OfVersion(store.State, "s", -1, isPermanent: false)))
            );
            Assert.Equal(Enumerable.Range(11, 20), deleted.Order());
        });

    [Fact]
    public async Task Concurrent_instances_serve_each_others_writes_immediately()
    {
        await using var broker = await TestBroker.StartAsync();
        await using var first = await StartAsync(broker);
        await using var second = await StartAsync(broker);
        var ids = await Task.WhenAll(
            Enumerable
                .Range(0, 40)
                .Select(async number =>
                {
                    var (writer, reader) = number % 2 == 0 ? (first, second) : (second, first);
                    var id = await writer.RegisterAsync("s", AvroRecord($"f{number}?"));
                    Assert.Equal(AvroRecord($"f{number}?"), await reader.CallAsync($"GET /schemas/ids/{id}/schema"));
                    return id;
                })
        );
        Assert.Distinct(ids);
    }

    private static SchemaRequest Request(string subject, string schema) => new(subject, new SchemaContent("AVRO", [], [], default).WithText(schema));

    private static Task<SchemaStore> OpenAsync(string servers, ClientEnvironment environment)
    {
        var options = RegistryOptions.Parse(Properties($"kafkastore.bootstrap.servers={servers}"), environment, NullLogger.Instance);
        return SchemaStore.OpenAsync(options.Store, new RegistryState("BACKWARD"), environment, CancellationToken.None);
    }
}
