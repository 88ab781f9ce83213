using Barnabas.Connect.Sdk;
using Barnabas.Connect.Storage.Buffering;
using Barnabas.Connect.Storage.Commits;
using Barnabas.Connect.Storage.Formats;
using Barnabas.Connect.Storage.Hive;
using Barnabas.Connect.Storage.Settings;
using Barnabas.ObjectStores;

namespace Barnabas.Connect.Storage;

/// <summary>The objects that the partitions of a task share.</summary>
internal sealed record TaskServices(
    StorageConfig Config,
    SinkTaskContext Context,
    IFileStore Store,
    FileFormat Format,
    BufferUsage Usage,
    BufferLimit Limit,
    HdfsTakeover? Takeover,
    HiveSync? Hive
)
{
    public StorageMetrics Metrics { get; } = new(Context.Metrics);

    /// <summary>The memory for the rows of open files. Unless <c>buffer.memory.bytes</c> is set, it follows the task's share.</summary>
    public long MemoryBytes => Config.IsMemorySet ? Config.MemoryBytes : Math.Min(Config.MemoryBytes, Context.Memory.BufferBytes);
}
