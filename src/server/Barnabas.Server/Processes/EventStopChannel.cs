using System.Runtime.Versioning;

namespace Barnabas.Server.Processes;

/// <summary>The stop channel on Windows, which has no SIGTERM: a named event that is visible in all logon sessions.</summary>
[SupportedOSPlatform("windows")]
internal sealed class EventStopChannel(string name) : IStopChannel
{
    private readonly string _name = $@"Global\{name}";
    private EventWaitHandle? _listener;

    public bool HasListener
    {
        get
        {
            using var handle = TryOpen();
            return handle is not null;
        }
    }

    public void Create() => _listener = new EventWaitHandle(initialState: false, EventResetMode.ManualReset, _name);

    public void WaitForRequest() => _listener!.WaitOne();

    public void RequestStop()
    {
        using var handle = TryOpen();
        handle?.Set();
    }

    // Windows deletes the event when the process exits.
    public void Delete() { }

    private EventWaitHandle? TryOpen() => EventWaitHandle.TryOpenExisting(_name, out var handle) ? handle : null;
}
