using Barnabas.Connect.Distributed;
using Barnabas.Connect.Herding;

namespace Barnabas.Connect.Rest;

/// <summary>A late-bound reference to the herder. The REST server starts first, because its address identifies this worker to the others.</summary>
internal sealed class HerderHandle
{
    private volatile Herder? _herder;

    /// <summary>Whether the herder is attached.</summary>
    public bool IsReady => _herder is not null;

    /// <summary>The attached herder.</summary>
    /// <exception cref="RestException">The worker is still starting (503).</exception>
    public Herder Herder => _herder ?? throw new RestException(503, "Worker is still starting up.");

    /// <summary>The Kafka cluster ID, or null if it is not known yet.</summary>
    public string? ClusterId { get; set; }

    /// <summary>The client that forwards requests to other workers, or null for a standalone worker.</summary>
    public WorkerClient? ForwardingClient { get; set; }

    public void Attach(Herder herder) => _herder = herder;

    public void Detach() => _herder = null;
}
