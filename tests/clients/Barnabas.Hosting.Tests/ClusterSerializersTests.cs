using System.Buffers;
using System.Text;
using Barnabas.Client.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Hosting.Tests;

/// <summary>A registered serializer is used or rejected, and never replaced by the default format.</summary>
public sealed class ClusterSerializersTests
{
    private static readonly ServiceProvider Services = new ServiceCollection().BuildServiceProvider();

    private interface IEvent;

    private interface IAudited;

    [Fact]
    public void A_value_gets_the_serializer_of_its_most_specific_registered_type_whatever_its_declared_type_is()
    {
        var kafka = new ServiceCollection().AddBarnabas("localhost:1");
        kafka
            .AddSerializer(_ => new Label<IEvent>())
            .AddSerializer(_ => new Label<Order>())
            .AddSerializer(_ => new Label<IAudited>())
            .AddSerializer(_ => new Label<object>());

        Assert.Equal(["Order", "Order", "Order"], [Write(kafka, new Placed()), Write<IEvent>(kafka, new Placed()), Write<object>(kafka, new Placed())]);
        Assert.Equal(
            ["IEvent", "IEvent", "Object", "key"],
            [Write(kafka, new Tick()), Write<object>(kafka, new Tick()), Write<object>(kafka, 7), Write(kafka, "key")]
        );
        Assert.Throws<SerializationException>(() => Write<object>(kafka, new Ambiguous()));
    }

    [Fact]
    public void A_deserializer_of_a_related_type_rejects_the_default_one()
    {
        var serializers = new ServiceCollection()
            .AddBarnabas("localhost:1")
            .AddDeserializer(_ => Deserializers.For<Order>())
            .AddDeserializer(_ => Deserializers.For<decimal>())
            .Cluster.Serializers;

        Assert.Throws<InvalidOperationException>(() => serializers.DeserializerOf<Placed>(Services));
        Assert.Throws<InvalidOperationException>(() => serializers.DeserializerOf<decimal?>(Services));
        Assert.Same(Deserializers.Utf8, serializers.DeserializerOf<string>(Services));
        Assert.Equal([true, true, false], new[] { typeof(object), typeof(Placed), typeof(string) }.Select(serializers.Contains));
    }

    [Fact]
    public void Separate_registrations_of_one_cluster_share_its_serializers()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddBarnabasClient("kafka").AddSerializer(_ => new Label<Tick>());

        Assert.Equal("Tick", Write(builder.AddBarnabasClient("kafka"), new Tick()));
        Assert.Equal("Tick", Write(builder.Services.AddBarnabas("localhost:1"), new Tick()));
        Assert.Equal("{}", Write(builder.AddKeyedBarnabasClient("audit"), new Tick()));
        Assert.Throws<InvalidOperationException>(() => builder.AddBarnabasClient("audit"));
    }

    private static string Write<T>(BarnabasBuilder kafka, T value)
    {
        var output = new ArrayBufferWriter<byte>();
        kafka.Cluster.Serializers.SerializerOf<T>(Services).Serialize(value, output, new("orders", IsKey: false));
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    private record Order : IEvent;

    private sealed record Placed : Order;

    private sealed record Tick : IEvent;

    private sealed record Ambiguous : IEvent, IAudited;

    private sealed class Label<T> : ISerializer<T>
    {
        public bool Serialize(T data, IBufferWriter<byte> output, SerializationContext context) => Serializers.Utf8.Serialize(typeof(T).Name, output, context);
    }
}
