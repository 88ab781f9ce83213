using System.IO.Hashing;
using System.Runtime.InteropServices;
using Barnabas.Client.Consumer;

namespace Barnabas.Connect.Tasks;

/// <summary>Computes <see cref="Records.SinkRecord.Fingerprint"/>. Sinks store it in their IDs and versions, so the function must never change.</summary>
internal static class RecordFingerprint
{
    public static ulong Of(in ConsumeResult<byte[]?, byte[]?> record)
    {
        var hash = Append(Append((ulong)record.Timestamp, record.Key), record.Value);
        for (var index = 0; index < record.Headers.Count; index++)
        {
            var header = record.Headers[index];
            hash = Append(Append(hash, MemoryMarshal.AsBytes(header.Key.AsSpan())), header.Value.GetValueOrDefault().Span);
        }

        return hash;
    }

    private static ulong Append(ulong hash, ReadOnlySpan<byte> bytes) => XxHash3.HashToUInt64(bytes, (long)hash);
}
