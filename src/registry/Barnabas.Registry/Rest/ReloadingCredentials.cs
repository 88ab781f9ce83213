using Barnabas.Configuration;
using Barnabas.Web;
using Barnabas.Web.Rest;
using Microsoft.Extensions.Logging;

namespace Barnabas.Registry.Rest;

/// <summary>Authenticates requests against a credentials file that may change. Thread-safe.</summary>
internal sealed partial class ReloadingCredentials(Func<BasicCredentials> load, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private BasicCredentials? _users = load();
    private long _loadedAt = time.GetTimestamp();

    /// <summary>Rejects all requests while the file is invalid, because the previous content may list a removed user.</summary>
    /// <exception cref="RegistryException">The file is invalid. Clients retry this error, unlike a 401.</exception>
    public bool Admits(HttpRequest request)
    {
        lock (_lock)
        {
            if (_users is null || time.GetElapsedTime(_loadedAt) >= MaxAge)
                Reload();
            return _users?.Admits(request) ?? throw new RegistryException(503, "Authentication is unavailable. See the server log.");
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Failed to reload the credentials. All requests are rejected until the file is valid: {Reason}")]
    private static partial void LogReloadFailed(ILogger logger, string reason);

    private void Reload()
    {
        try
        {
            (_users, _loadedAt) = (load(), time.GetTimestamp());
        }
        catch (ConfigException error)
        {
            if (_users is not null)
                LogReloadFailed(logger, error.Message);
            _users = null;
        }
    }
}
