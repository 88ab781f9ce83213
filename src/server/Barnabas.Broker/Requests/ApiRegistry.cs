using Barnabas.Protocol;

namespace Barnabas.Broker.Requests;

/// <summary>A node's API handlers, by listener kind and API key. Populated at startup and read-only afterwards.</summary>
public sealed class ApiRegistry
{
    // Indexed by API key. The two listener kinds share most handlers, but each has its own Fetch handler.
    private ApiHandler?[] _broker = [];
    private ApiHandler?[] _controller = [];

    /// <summary>The handlers that a kind of listener serves, in the order of their keys.</summary>
    public IEnumerable<ApiHandler> Of(ListenerKind listener) => (listener == ListenerKind.Controller ? _controller : _broker).OfType<ApiHandler>();

    /// <summary>Adds handlers.</summary>
    /// <exception cref="ArgumentException">A handler is already registered for the same API key and listener kind.</exception>
    public void Add(params IEnumerable<ApiHandler> handlers)
    {
        foreach (var handler in handlers)
        {
            if ((handler.Listeners & ListenerKind.Broker) != 0)
                Set(ref _broker, handler);
            if ((handler.Listeners & ListenerKind.Controller) != 0)
                Set(ref _controller, handler);
        }
    }

    internal ApiHandler? Find(short key, ListenerKind listener)
    {
        var handlers = listener == ListenerKind.Controller ? _controller : _broker;
        return (uint)key < (uint)handlers.Length ? handlers[key] : null;
    }

    private static void Set(ref ApiHandler?[] handlers, ApiHandler handler)
    {
        var key = (int)handler.Key;
        if (key >= handlers.Length)
            Array.Resize(ref handlers, key + 1);
        if (handlers[key] is not null)
            throw new ArgumentException($"Two handlers for {handler.Key}", nameof(handler));
        handlers[key] = handler;
    }
}
