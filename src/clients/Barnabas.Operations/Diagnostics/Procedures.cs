namespace Barnabas.Operations.Diagnostics;

/// <summary>The manual's procedures for decisions that need facts that no snapshot has, such as whether a broker is permanently lost.</summary>
internal static class Procedures
{
    public const string ReadAgain = "docs/troubleshooting.md#read-records-again";
    public const string SeparateGroups = "docs/troubleshooting.md#separate-applications-that-share-a-group";
    public const string OpenTransaction = "docs/troubleshooting.md#end-an-open-transaction";
    public const string SkippedRecords = "docs/troubleshooting.md#recover-records-that-a-sink-skipped";
    public const string LostRecords = "docs/connect-workers.md#lost-records";
    public const string HangingTransaction = "docs/recovery.md#a-hanging-transaction";
    public const string OfflinePartitions = "docs/recovery.md#offline-partitions";
    public const string CorruptFiles = "docs/reference/recovery.md#corrupt-files";
    public const string LostObjects = "docs/tiered-storage.md#lost-objects";
    public const string StopTiering = "docs/tiered-storage.md#stop-tiering-a-topic";
    public const string UnexplainedSegments = "docs/tiered-recovery.md#unexplained-segments";
    public const string OlderMetadata = "docs/tiered-recovery.md#older-metadata";
}
