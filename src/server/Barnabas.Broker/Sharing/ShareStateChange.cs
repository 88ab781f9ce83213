using Barnabas.Coordination.Sharing;

namespace Barnabas.Broker.Sharing;

/// <summary>A share partition state change to persist.</summary>
/// <param name="Id">The id used to commit or roll back the change; 0 if it applies even when the write fails.</param>
/// <param name="StartOffset">The start offset before the change.</param>
/// <param name="DeliveryCompleteCount">The number of acknowledged or archived records at or after the start offset, after the change.</param>
/// <param name="Batches">The records changed.</param>
internal sealed record ShareStateChange(int Id, long StartOffset, int DeliveryCompleteCount, IReadOnlyList<ShareStateBatch> Batches);
