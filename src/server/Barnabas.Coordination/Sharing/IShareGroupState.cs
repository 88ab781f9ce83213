using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Sharing;

/// <summary>
/// The store for share partition state (KIP-932). A request covers any number of partitions of one group. Errors are returned per partition, and the tasks
/// never fault.
/// </summary>
public interface IShareGroupState
{
    /// <summary>Initializes share partition state, or reinitializes it with a higher state epoch.</summary>
    Task<InitializeShareGroupStateResponse> InitializeAsync(InitializeShareGroupStateRequest request);

    /// <summary>Reads the state for a partition leader and fences earlier leaders.</summary>
    Task<ReadShareGroupStateResponse> ReadAsync(ReadShareGroupStateRequest request);

    /// <summary>Writes a state update.</summary>
    Task<WriteShareGroupStateResponse> WriteAsync(WriteShareGroupStateRequest request);

    /// <summary>Deletes the state.</summary>
    Task<DeleteShareGroupStateResponse> DeleteAsync(DeleteShareGroupStateRequest request);

    /// <summary>Reads the start offsets without modifying the state.</summary>
    Task<ReadShareGroupStateSummaryResponse> ReadSummaryAsync(ReadShareGroupStateSummaryRequest request);
}
