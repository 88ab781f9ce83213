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
                if (!TryMatch(length, correlationId, out var pending))
                    return;
                start += sizeof(int);
                if (pending is null)
                {
                    var buffered = Math.Min(length, end - start);
                    start += buffered;
                    await SkipAsync(length - buffered, buffer);
                    continue;
                }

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

    private async ValueTask SkipAsync(int count, byte[] scratch)
    {
        while (count > 0)
        {
            var received = await _connection.ReceiveAsync(scratch.AsMemory(0, Math.Min(count, scratch.Length)), _stopping.Token);
            count -= received > 0 ? received : throw new TransportException("the peer closed the connection");
        }
    }

    // Returns false after closing the connection. The request is null if the response is to be discarded.
    private bool TryMatch(int length, int correlationId, out PendingRequest? pending)
    {
        pending = null;
        if (length < sizeof(int) || length > _options.MaxResponseBytes)
        {
            Close($"a response claims a size of {length} bytes, but the maximum is {_options.MaxResponseBytes}");
            return false;
        }

        string problem;
        lock (_gate)
        {
            if (_inFlight.TryPeek(out pending) && pending.CorrelationId == correlationId)
                return true;
            // Some hosted services respond to produce requests with acks=0.
            if (_hasSentOneWay && !IsInFlight(correlationId))
            {
                pending = null;
                return true;
            }

            problem = pending is null
                ? $"received a response with correlation id {correlationId}, but no request is in flight"
                : $"received a response with correlation id {correlationId}, but expected {pending.CorrelationId}";
        }

        Close(problem);
        return false;
    }

    private bool IsInFlight(int correlationId) => _inFlight.Any(request => request.CorrelationId == correlationId);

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
