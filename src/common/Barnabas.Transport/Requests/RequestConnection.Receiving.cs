using System.Buffers;
using System.Buffers.Binary;
using Barnabas.Protocol;
using Barnabas.Protocol.Buffers;

namespace Barnabas.Transport.Requests;

// The read side: one loop, which reads small frames out of a fixed buffer and large ones straight into their own array.
public sealed partial class RequestConnection
{
    private const int ReceiveBufferBytes = 16 * 1024;
    private const int PrefixBytes = 2 * sizeof(int);

    // Never faults: an error closes the connection, which fails all pending requests.
    private async Task ReadLoopAsync()
    {
        var buffer = new byte[ReceiveBufferBytes];
        var start = 0;
        var end = 0;
        try
        {
            while (true)
            {
                while (end - start < PrefixBytes)
                {
                    if (start > 0)
                    {
                        buffer.AsSpan(start, end - start).CopyTo(buffer);
                        (start, end) = (0, end - start);
                    }

                    var received = await _connection.ReceiveAsync(buffer.AsMemory(end), _stopping.Token);
                    if (received == 0)
                    {
                        Close("the peer closed the connection");
                        return;
                    }

                    end += received;
                }

                var length = BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(start));
                var correlationId = BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(start + sizeof(int)));
                var pending = Match(length, correlationId);
                if (pending is null)
                    return;
                start += sizeof(int);

                var frame = pending.WantsPooledFrame ? _options.Frames.Rent(length) : GC.AllocateUninitializedArray<byte>(length);
                var filled = Math.Min(length, end - start);
                buffer.AsSpan(start, filled).CopyTo(frame);
                start += filled;
                Traffic?.CountResponse(sizeof(int) + length);
                while (filled < length)
                {
                    var received = await _connection.ReceiveAsync(frame.AsMemory(filled, length - filled), _stopping.Token);
                    if (received == 0)
                    {
                        Close($"the peer closed the connection after {filled} of {length} bytes of a response");
                        return;
                    }

                    filled += received;
                }

                Volatile.Write(ref _lastUsedTimestamp, _time.GetTimestamp());
                // The request stays in flight until its last response byte, so that a partial response also times out.
                lock (_gate)
                {
                    if (!_inFlight.TryDequeue(out _))
                        return;
                }

                Complete(pending, frame, length);
            }
        }
        catch (Exception error)
        {
            Close($"receiving failed ({error.Message})", error);
        }
    }

    private PendingRequest? Match(int length, int correlationId)
    {
        if (length < sizeof(int) || length > _options.MaxResponseBytes)
        {
            Close($"a response claims a size of {length} bytes, but the maximum is {_options.MaxResponseBytes}");
            return null;
        }

        string problem;
        lock (_gate)
        {
            if (_inFlight.TryPeek(out var pending) && pending.CorrelationId == correlationId)
                return pending;
            problem = pending is null
                ? $"received a response with correlation id {correlationId}, but no request is in flight"
                : $"received a response with correlation id {correlationId}, but expected {pending.CorrelationId}";
        }

        Close(problem);
        return null;
    }

    private void Complete(PendingRequest pending, byte[] frame, int length)
    {
        try
        {
            pending.Complete(frame, length);
        }
        catch (Exception error)
        {
            pending.Fail(new KafkaException(ErrorCode.UnknownServerError, $"{pending.Api.Name} response of {_peer} cannot be read: {error.Message}", error));
            throw;
        }
    }
}
