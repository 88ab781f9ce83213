using Barnabas.Client;
using Barnabas.Web.Guard;
using Barnabas.Web.Rest;
using Barnabas.WebConsole.Connecting;
using Barnabas.WebConsole.Pages;
using Barnabas.WebConsole.Routes;
using Barnabas.WebConsole.Sessions;
using Microsoft.Extensions.Logging;

namespace Barnabas.WebConsole;

/// <summary>The sessions, clients and routes of one cluster. Clusters share none of them. Owned by the <see cref="ConsoleServer"/>.</summary>
internal sealed class ClusterConsole : IAsyncDisposable
{
    private readonly ConnectWorker? _worker;

    /// <param name="options">The options, whose address is that of this cluster.</param>
    /// <param name="cookie">The name of the session cookie.</param>
    /// <param name="pages">The static files.</param>
    /// <param name="throttle">The limits on sign-in attempts, which count the attempts on all clusters.</param>
    /// <param name="createGuard">Creates the server's guard, given whether users sign in.</param>
    /// <param name="environment">The transport, clock and logging.</param>
    /// <exception cref="Configuration.ConfigException">A property is invalid.</exception>
    public ClusterConsole(
        ConsoleOptions options,
        string cookie,
        PageFolder pages,
        SignInThrottle throttle,
        Func<bool, RequestGuard> createGuard,
        ClientEnvironment environment
    )
    {
        (Name, Path) = (options.DisplayName, options.Address.ClusterPath);
        Sessions = new SessionStore(options.Properties, options.Account, environment);
        var logger = environment.LoggerFactory.CreateLogger("Barnabas.WebConsole");
        _worker = options.Connect is null ? null : new ConnectWorker(options.Connect, options.ConnectTls, environment.Time, logger);
        var signIn = new SessionRoutes(Sessions, throttle, cookie, options);
        Routes = ConsoleRoutes.Create(options, pages, Sessions, signIn, _worker);
        var guard = createGuard(Sessions.RequiresSignIn);
        Handler = new ConsoleHandler(Routes, pages, Sessions, signIn.TokenOf, options.IsReadOnly, guard, options.Address, environment.Time);
    }

    public string Name { get; }

    /// <inheritdoc cref="ConsoleAddress.ClusterPath"/>
    public string Path { get; }

    public SessionStore Sessions { get; }

    public IReadOnlyList<Route> Routes { get; }

    public ConsoleHandler Handler { get; }

    public async ValueTask DisposeAsync()
    {
        await Sessions.DisposeAsync();
        _worker?.Dispose();
    }
}
