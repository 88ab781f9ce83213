namespace Barnabas.Transport.Server;

/// <summary>Handles a listener's requests. Called once per frame, in order, on the connection's read loop. Connections run in parallel.</summary>
public interface IFrameHandler
{
    /// <summary>Called once per connection, before its first frame is read.</summary>
    void OnOpened(ServerConnection connection) { }

    /// <summary>
    /// Whether a request may be processed concurrently with adjacent pipelined requests on its connection. Any other request is exclusive: it starts after all
    /// earlier requests have responses, and later requests wait for it. Each request thus sees the effects of earlier ones, as in Apache Kafka, which processes
    /// one request per connection at a time.
    /// </summary>
    bool IsPipelined(ServerConnection connection, Frame frame);

    /// <summary>
    /// Handles one request and takes ownership of <paramref name="frame"/>. A pipelined request must do its order-dependent work before the first await.
    /// Responses are sent in request order.
    /// </summary>
    /// <returns>The response, or null if the request has none.</returns>
    /// <exception cref="FrameException">The frame is invalid. The connection is closed with the message as the reason.</exception>
    ValueTask<IOutgoingFrame?> HandleAsync(ServerConnection connection, Frame frame);

    /// <summary>Called once when the connection has closed, after its last frame was dispatched.</summary>
    void OnClosed(ServerConnection connection);
}
