using System.Buffers.Binary;
using Barnabas.Protocol.Records;

namespace Barnabas.Tiering;

/// <summary>The abort marker that replaces a lost marker of unknown outcome. Its value has an additional byte, which only a restore reads.</summary>
internal static class LostMarker
{
    private const int ValueBytes = 7;
    private const byte Flag = 1;

    public static byte[] BuildBatch(long timestamp, long producerId, short producerEpoch, int coordinatorEpoch, long baseOffset = 0, int leaderEpoch = -1)
    {
        var (key, value) = (new byte[2 * sizeof(short)], new byte[ValueBytes]);
        BinaryPrimitives.WriteInt16BigEndian(key.AsSpan(sizeof(short)), (short)ControlRecordType.Abort);
        BinaryPrimitives.WriteInt32BigEndian(value.AsSpan(sizeof(short)), coordinatorEpoch);
        value[^1] = Flag;
        using var builder = new RecordBatchBuilder(
            new()
            {
                BaseOffset = baseOffset,
                PartitionLeaderEpoch = leaderEpoch,
                ProducerId = producerId,
                ProducerEpoch = producerEpoch,
                IsTransactional = true,
                IsControl = true,
            }
        );
        builder.Append(timestamp, key, value);
        return builder.Build().ToArray();
    }

    public static bool Matches(ReadOnlySpan<byte> abortValue) => abortValue is [0, 0, _, _, _, _, Flag];
}
