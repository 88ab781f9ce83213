using System.Net;
using Barnabas.SchemaRegistry;
using Barnabas.Testing;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace Barnabas.Streams.Tests;

/// <summary>Serdes based on other serialization libraries.</summary>
public sealed class SerdeTests
{
    [Fact]
    public void Reduce_works_with_a_Protobuf_serde() => AddUp(Serdes.From(time => time.ToByteArray(), Duration.Parser.ParseFrom));

    [Fact]
    public void Reduce_works_with_a_schema_registry_serde()
    {
        using var answers = new Registry();
        using var registry = new SchemaRegistryClient(new() { Url = "http://registry", Handler = answers });
        AddUp(Serdes.From(SchemaSerializers.Protobuf<Duration>(registry), SchemaDeserializers.Protobuf<Duration>()));
    }

    private static void AddUp(Serde<Duration> times)
    {
        var builder = new StreamsBuilder();
        builder.Stream<string, Duration>("runs", new() { Values = times }).GroupByKey().Reduce((one, other) => one + other).ToStream().To("totals");
        using var driver = new TopologyTestDriver(builder.Build());
        var runs = driver.CreateInputTopic<string, Duration>("runs", values: times);
        runs.PipeInput("anna", new Duration { Seconds = 90 });
        runs.PipeInput("anna", new Duration { Seconds = 30 });
        Assert.Equal([90, 120], driver.CreateOutputTopic<string, Duration>("totals", values: times).ReadRecords().Select(total => total.Value.Seconds));
    }

    /// <summary>A fake registry that returns ID 7 for every schema.</summary>
    private sealed class Registry : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK) { Content = new StringContent("""{"id":7}""") });
    }
}
