using Barnabas.Broker.Cluster;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Transactions;

/// <summary>Allocates producer ids from the blocks that the controller assigns to this broker. Thread-safe.</summary>
internal sealed class ProducerIdManager(int brokerId, BrokerEpoch brokerEpoch, ControllerChannel controller)
{
    private readonly Lock _lock = new();
    private Task _refill = Task.CompletedTask;
    private long _next;
    private long _end;

    /// <summary>Returns a unique producer id.</summary>
    /// <exception cref="KafkaException">The controller did not allocate a block.</exception>
    public async ValueTask<long> NextAsync(CancellationToken cancellationToken)
    {
        long id;
        while (!TryTake(out id))
            await Refill().WaitAsync(cancellationToken);
        return id;
    }

    /// <summary>Requests a new block. Concurrent callers share one in-flight request.</summary>
    private Task Refill()
    {
        lock (_lock)
            return _refill = _refill.IsCompleted ? RefillAsync() : _refill;
    }

    private async Task RefillAsync()
    {
        if (_next != _end)
            return;
        var block = await controller.SendAsync(new AllocateProducerIdsRequest { BrokerId = brokerId, BrokerEpoch = brokerEpoch.Value }, CancellationToken.None);
        if (block.ErrorCode != ErrorCode.None)
            throw new KafkaException(
                ErrorCode.CoordinatorLoadInProgress,
                $"The controller failed to allocate producer ids: {ErrorCodes.Message(block.ErrorCode)}"
            );
        if (block.ProducerIdStart < _end || block.ProducerIdLen <= 0 || block.ProducerIdStart > long.MaxValue - block.ProducerIdLen)
        {
            throw new KafkaException(
                ErrorCode.CoordinatorLoadInProgress,
                $"The controller allocated an invalid block of {block.ProducerIdLen} producer ids at {block.ProducerIdStart}, after id {_end - 1}."
            );
        }

        lock (_lock)
        {
            _next = block.ProducerIdStart;
            _end = block.ProducerIdStart + block.ProducerIdLen;
        }
    }

    private bool TryTake(out long id)
    {
        lock (_lock)
        {
            id = _next;
            if (_next == _end)
                return false;
            _next++;
            return true;
        }
    }
}
