using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Server.Container;

namespace Barnabas.Cli.Verbs.Server.WebConsole;

/// <summary>The web console options of barnabas start.</summary>
internal sealed class NodeConsoleOptions(ArgumentParser parser)
{
    private const string NoListener = "none";

    private readonly Argument _listener = parser.Value(
        "--console-listener",
        $"Where the web console listens, with an optional base path; {NoListener} for no console.",
        defaultValue: "http://localhost:8080",
        metavar: "URL"
    );
    private readonly Argument _hosts = parser.Value("--console-allowed-hosts", ConsoleListener.AllowedHostsHelp, metavar: "HOSTS");
    private readonly Argument _proxies = parser.Value("--console-trusted-proxies", ConsoleListener.TrustedProxiesHelp, metavar: "LIST");
    private readonly Argument _tls = parser.Value(
        "--console-tls-config",
        "A properties file with the ssl.keystore.* settings of an https --console-listener.",
        metavar: "FILE"
    );
    private readonly Argument _name = parser.Value("--console-cluster-name", ConsoleListener.ClusterNameHelp, metavar: "NAME");

    /// <returns>Null if the console is disabled, or the container has the variables of kafka-ui.</returns>
    /// <exception cref="VerbException">An option is invalid, or has no effect with this listener.</exception>
    public ConsoleListener? Read(ArgumentSet options, TimeProvider time, ContainerHost? container)
    {
        var url = ParseUrl(options.Required(_listener));
        if (options.Has(_tls) != (url?.Scheme == "https"))
            throw new VerbException(
                options.Has(_tls)
                    ? "--console-tls-config requires an https --console-listener, such as https://localhost:8443"
                    : "An https --console-listener requires --console-tls-config"
            );
        if (url is null)
            return options.Has(_name) ? throw new VerbException("--console-cluster-name requires a console") : null;
        if (container is not null && KafkaUiVariables.AreSet(container))
        {
            return !options.Has(_listener)
                ? null
                : throw new VerbException(
                    "--console-listener starts a broker's console, which would ignore the login and read-only settings in kafka-ui's variables. "
                        + $"For a console with those settings, omit it and set {ContainerRoles.Variable}=console. For a broker, remove the variables"
                );
        }
        return new ConsoleListener(url.Host, url.Port, ConsoleListener.ParseAddress(url.AbsolutePath, options.ValuesOf(_hosts), options.ValuesOf(_proxies)))
            .WithTls(options.ValueOf(_tls), time)
            .WithClusterName(options.ValueOf(_name));
    }

    /// <summary>Fails if an option is set, because a container's console role would ignore it.</summary>
    public void RequireNone(ArgumentSet options)
    {
        if (options.Has(_listener) || options.Has(_hosts) || options.Has(_proxies) || options.Has(_tls) || options.Has(_name))
            throw new VerbException("The --console-* options apply only to a broker's console. Set SERVER_PORT or the other variables of the console role");
    }

    private static Uri? ParseUrl(string text) =>
        text.Equals(NoListener, StringComparison.OrdinalIgnoreCase) ? null
        : Uri.TryCreate(text.Contains("://", StringComparison.Ordinal) ? text : "http://" + text, UriKind.Absolute, out var url)
        && url.Scheme is "http" or "https"
            ? url
        : throw new VerbException($"--console-listener must be http://HOST:PORT, https://HOST:PORT or {NoListener}, not {text}");
}
