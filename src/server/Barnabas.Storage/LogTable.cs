using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Barnabas.Protocol;

namespace Barnabas.Storage;

/// <summary>Logs by partition, and their number in each log directory. Thread-safe; lookups are lock-free, and no other lock is taken under its lock.</summary>
internal sealed class LogTable
{
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<TopicPartition, UnifiedLog> _logs = new();
    private readonly Dictionary<LogDirectoryState, int> _counts = [];

    public ICollection<UnifiedLog> Values => _logs.Values;

    public UnifiedLog this[TopicPartition partition]
    {
        get => _logs[partition];
        set
        {
            lock (_lock)
            {
                if (_logs.TryGetValue(partition, out var replaced))
                    _counts[replaced.LogDirectory]--;
                _logs[partition] = value;
                _counts[value.LogDirectory] = _counts.GetValueOrDefault(value.LogDirectory) + 1;
            }
        }
    }

    public bool ContainsKey(TopicPartition partition) => _logs.ContainsKey(partition);

    public UnifiedLog? GetValueOrDefault(TopicPartition partition) => _logs.TryGetValue(partition, out var log) ? log : null;

    public bool TryGetValue(TopicPartition partition, [NotNullWhen(true)] out UnifiedLog? log) => _logs.TryGetValue(partition, out log);

    public bool TryRemove(TopicPartition partition, [NotNullWhen(true)] out UnifiedLog? log)
    {
        lock (_lock)
        {
            if (!_logs.TryRemove(partition, out log))
                return false;
            _counts[log.LogDirectory]--;
            return true;
        }
    }

    public int CountIn(LogDirectoryState directory)
    {
        lock (_lock)
            return _counts.GetValueOrDefault(directory);
    }
}
