using Barnabas.Protocol.Compression;

namespace Barnabas.Coordination.Runtime;

/// <summary>The write and load options of a coordinator runtime.</summary>
/// <param name="AppendLingerMs">How long records are batched before they are written, in milliseconds. -1 is adaptive: queued operations share a batch.</param>
/// <param name="WriteTimeoutMs">How long a request waits for its records to be committed, in milliseconds.</param>
/// <param name="LoadBufferBytes">The read size for loading a partition, in bytes.</param>
/// <param name="Compression">The codec of the written batches.</param>
public sealed record CoordinatorRuntimeOptions(int AppendLingerMs, int WriteTimeoutMs, int LoadBufferBytes, CompressionType Compression);
