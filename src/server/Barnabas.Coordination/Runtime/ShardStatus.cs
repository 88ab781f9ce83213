namespace Barnabas.Coordination.Runtime;

/// <summary>A shard's ability to serve, as seen from another thread. The default value is that of a shard that does not exist.</summary>
/// <param name="IsActive">Whether the shard is loaded.</param>
/// <param name="HasFailed">Whether the last load failed, also while it is being retried, or the shard's disk has timed out.</param>
/// <param name="PendingEvent">The sequence number of the event that is running or waiting to run, or null if the shard is idle.</param>
internal readonly record struct ShardStatus(bool IsActive, bool HasFailed, long? PendingEvent);
