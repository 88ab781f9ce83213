using Barnabas.Configuration.Logging;

namespace Barnabas.Broker.Configuration;

/// <summary>Used when the host provides its own logging system, whose levels the broker cannot change. Exposes no loggers.</summary>
internal sealed class FixedLevels : ILoggerLevels
{
    private static readonly Dictionary<string, string> None = [];

    public IReadOnlyDictionary<string, string> Levels => None;

    public bool TrySet(string logger, string level) => false;

    public bool TryUnset(string logger) => false;
}
