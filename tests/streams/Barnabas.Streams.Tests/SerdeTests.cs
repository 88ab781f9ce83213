using System.Buffers;
using System.Net;
using Barnabas.Client.Serialization;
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

    [Fact]
    public void A_serde_reads_the_headers_of_an_input_record_and_changes_those_of_its_own_output_record()
    {
        var (builder, tagged) = (new StreamsBuilder(), new Tagging());
        var stream = builder.Stream<string, string>("in", new() { Values = Serdes.From(tagged, tagged) });
        stream.To("tagged", new() { Values = Serdes.From(tagged, tagged) });
        stream.To("plain", new() { Values = Serdes.For<string>() });
        using var driver = new TopologyTestDriver(builder.Build());
        driver.CreateInputTopic<string, string>("in").PipeInput("key", "value", headers: [new("first", null)]);

        Assert.Equal(["first", "tag"], driver.CreateOutputTopic<string, string>("tagged").ReadRecord().Headers.Select(header => header.Key));
        var plain = driver.CreateOutputTopic<string, string>("plain").ReadRecord();
        Assert.Equal(("first", 1), (plain.Value, plain.Headers.Count));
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

    /// <summary>Writes a header, and reads the name of the first header as the value.</summary>
    private sealed class Tagging : ISerializer<string>, IDeserializer<string>
    {
        public bool Serialize(string data, IBufferWriter<byte> output, SerializationContext context)
        {
            context.Headers!.Add(new("tag", null));
            return true;
        }

        public string Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context) => context.Headers![0].Key;
    }

    /// <summary>A fake registry that returns ID 7 for every schema.</summary>
    private sealed class Registry : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK) { Content = new StringContent("""{"id":7}""") });
    }
}
