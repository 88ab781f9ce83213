using System.Runtime.CompilerServices;
using Barnabas.Transport.Server;

namespace Barnabas.Broker.Transactions;

/// <summary>
/// Serializes a connection's transactional requests in arrival order. Called from the connection's read loop; connections without such requests have no
/// overhead.
/// </summary>
internal sealed class TransactionalRequestSequencer
{
    private readonly ConditionalWeakTable<ServerConnection, Turn> _last = [];

    /// <summary>Queues a turn after the connection's last one. Dispose it to let the next request proceed.</summary>
    public Turn Enter(ServerConnection connection)
    {
        var turn = new Turn(_last.TryGetValue(connection, out var last) ? last.Done : Task.CompletedTask);
        _last.AddOrUpdate(connection, turn);
        return turn;
    }

    /// <summary>One request's turn.</summary>
    internal sealed class Turn(Task previous) : IDisposable
    {
        private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Completes when the previous request has finished its turn.</summary>
        public Task Previous { get; private set; } = previous;

        public Task Done => _done.Task;

        public void Dispose()
        {
            // Drop the reference, so that the last turn does not keep the whole chain alive.
            Previous = Task.CompletedTask;
            _done.TrySetResult();
        }
    }
}
