using Barnabas.Client.Metadata;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Producer;

/// <summary>
/// The result of a produce request: a response, an error, or neither with acks=0. Keeps the metadata snapshot that the request was built from, because a later
/// snapshot from a lagging broker may lack its topics.
/// </summary>
internal sealed record ProduceOutcome(
    NodeSender Node,
    List<ProducerBatch> Batches,
    ProduceResponse? Response,
    ClusterSnapshot Snapshot,
    short Version,
    Exception? Error
);
