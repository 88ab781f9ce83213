using System.Buffers;
using Barnabas.Client.Serialization;
using Barnabas.Streams.Processing;
using Barnabas.Streams.State;

namespace Barnabas.Streams.Tests;

public sealed class ChangeSerdeTests
{
    private static readonly SerializationContext Context = new("repartition", IsKey: false);

    [Fact]
    public void Another_thread_does_not_overwrite_a_change_that_is_being_serialized()
    {
        var values = new InterruptedSerializer();
        var serde = new ChangeSerde<string>(new(values, Serdes.For<string>().Deserializer));
        values.Interruption = new(() => serde.Serialize(new(Maybe.Of("other"), Maybe.Of("task")), new ArrayBufferWriter<byte>(), Context));
        var output = new ArrayBufferWriter<byte>();

        serde.Serialize(new(Maybe.Of("new"), Maybe.Of("old")), output, Context);

        var change = serde.Deserialize(output.WrittenSpan, isNull: false, Context);
        Assert.Equal(("new", "old"), (change.New.Value, change.Old.Value));
    }

    [Fact]
    public void Deserialize_reads_the_new_and_old_values_from_a_format_with_a_trailing_isLatest_flag()
    {
        var change = new ChangeSerde<string>(Serdes.For<string>()).Deserialize([2, .. "no"u8, 1, 5], isNull: false, Context);

        Assert.Equal(("n", "o"), (change.New.Value, change.Old.Value));
    }

    private sealed class InterruptedSerializer : ISerializer<string>
    {
        public Thread? Interruption { get; set; }

        public bool Serialize(string data, IBufferWriter<byte> output, SerializationContext context)
        {
            Serializers.Utf8.Serialize(data, output, context);
            (var thread, Interruption) = (Interruption, null);
            thread?.Start();
            thread?.Join();
            return true;
        }
    }
}
