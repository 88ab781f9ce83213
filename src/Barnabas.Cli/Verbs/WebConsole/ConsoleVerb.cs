using System.Globalization;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Options;
using Barnabas.Protocol.Threading;
using Barnabas.Transport.Sockets;
using Barnabas.WebConsole;

namespace Barnabas.Cli.Verbs.WebConsole;

/// <summary>barnabas console: shows and steers a cluster in the browser, until it is stopped.</summary>
internal sealed class ConsoleVerb : Verb
{
    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new OptionParser(
            "Shows a cluster in the browser: what flows through it, topics with their records, groups, connectors and users; and changes them.");
        var server = parser.Value("bootstrap-server", "String: server(s)", "The servers of the cluster.");
        var config = parser.Value(
            "command-config", "String: file",
            "Properties of the client. With a user in them, whoever can open the console may do what that user may; without one, visitors sign in where the cluster wants a user.");
        var connect = parser.Value("connect", "String: url", "Kafka Connect's REST API. One of another cluster is not shown.", "http://localhost:8083");
        var readOnly = parser.Flag("read-only", "Changes nothing.");
        var host = parser.Value("host", "String: host", "Where the console listens.", "localhost");
        var port = parser.Value("port", "Integer: port", "Its port; 0 takes one that is free.", "8080");
        if (parser.ParseOrPrint(context, arguments, needsArguments: false) is not { } options)
            return 0;
        var properties = Clients.LoadProperties(options.ValueOf(config));
        if (options.ValueOf(server) is { } servers) properties["bootstrap.servers"] = servers;
        properties = LoginFile.Complete(properties);
        if (!Uri.TryCreate(options.Required(connect).TrimEnd('/') + "/", UriKind.Absolute, out var worker) || worker.Scheme is not ("http" or "https"))
            throw new VerbException($"--connect is an address such as http://localhost:8083, not {options.Required(connect)}");
        var pages = ConsolePages.FolderOf(context);
        if (!Directory.Exists(pages))
            throw new VerbException("The console's pages are missing: start it by bin/barnabas of an archive, a package or a checkout");
        var listener = await new SocketTransport().ListenAsync(options.Required(host), options.IntOf(port));
        await using var console = await ConsoleServer.StartAsync(
            options.Required(host), listener,
            new ConsoleOptions { Pages = pages, Properties = properties, Connect = worker, IsReadOnly = options.Has(readOnly) }, ToolEnvironment.Of(context));
        var address = string.Create(CultureInfo.InvariantCulture, $"http://{options.Required(host)}:{console.EndPoint.Port}");
        await console.CheckAsync(context.Stop);
        context.Error.WriteLine($"Console: {address} shows the cluster at {properties["bootstrap.servers"]}; Ctrl+C ends it.");
        await Task.Delay(Timeout.InfiniteTimeSpan, context.Time, context.Stop).Ended();
        return 0;
    }
}
