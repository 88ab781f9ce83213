using System.Threading.Tasks.Sources;

namespace Barnabas.Transport.Sockets.Polling;

internal sealed partial class PolledSocket
{
    /// <summary>The receive in progress. It is not an async method, because resuming one is a measurable part of a small request.</summary>
    private sealed class Receiver(PolledSocket socket, Func<Exception, Exception> mapError) : IValueTaskSource<int>, IThreadPoolWorkItem
    {
        // A client that waits for each response has sent nothing when the next receive starts. After one such receive, this many wait for an event without
        // reading first. That loses no data, because data that arrived after the last read causes an event.
        private const int SkippedProbes = 15;

        private ManualResetValueTaskSourceCore<int> _source;
        private Memory<byte> _buffer;
        private CancellationToken _cancellation;

        // Whether the last receive returned less than it could hold.
        private bool _isDrained;
        private int _probesToSkip;

        public ValueTask<int> Start(Memory<byte> buffer, CancellationToken cancellationToken)
        {
            try
            {
                if (_isDrained && _probesToSkip > 0)
                    _probesToSkip--;
                else if (Receive(buffer.Span, cancellationToken) is not WouldBlock and var received)
                    return new(received);
                else if (_isDrained)
                    _probesToSkip = SkippedProbes;
                (_buffer, _cancellation) = (buffer, cancellationToken);
                _source.Reset();
                socket.AwaitReadable(_isDrained, cancellationToken);
                return new(this, _source.Version);
            }
            catch (Exception error)
            {
                return ValueTask.FromException<int>(mapError(error));
            }
        }

        /// <summary>Continues after an event. A receive without a buffer only waits for the event, so it needs no system call.</summary>
        public void OnReadable()
        {
            if (!_buffer.IsEmpty || _cancellation.IsCancellationRequested)
            {
                Execute();
                return;
            }
            _isDrained = false;
            _source.SetResult(0);
        }

        /// <summary>Retries the receive after an event or an interruption.</summary>
        public void Execute()
        {
            int received;
            try
            {
                if ((received = Receive(_buffer.Span, _cancellation)) == WouldBlock)
                {
                    socket.AwaitReadable(_isDrained, _cancellation);
                    return;
                }
            }
            catch (Exception error)
            {
                // A cancelled receive may have consumed an event without reading its data.
                (_buffer, _isDrained) = (default, false);
                _source.SetException(mapError(error));
                return;
            }
            _buffer = default;
            _source.SetResult(received);
        }

        public int GetResult(short token) => _source.GetResult(token);

        public ValueTaskSourceStatus GetStatus(short token) => _source.GetStatus(token);

        public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
            _source.OnCompleted(continuation, state, token, flags);

        private int Receive(Span<byte> buffer, CancellationToken cancellationToken)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var received = socket.Receive(buffer);
            if (received != WouldBlock)
                _isDrained = received < buffer.Length;
            return received;
        }
    }
}
