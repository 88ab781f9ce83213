using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Server;
using Barnabas.Server.Container;

namespace Barnabas.Cli.Verbs.Server.Registry;

/// <summary>schema-registry-start: runs a schema registry against any Kafka cluster.</summary>
internal sealed class SchemaRegistryStartVerb : Verb
{
    public override Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        if (arguments is not [var file and not "--help"])
            throw new UsageException("USAGE: schema-registry-start [-daemon] schema-registry.properties\n", 1, toStandardError: true);
        var properties = ConfigFile.Load(file);
        ContainerSettings.CheckFileCommand(ContainerHost.OfImage(), SchemaRegistryVariables.Prefix, properties);
        return RegistryRunner.RunAsync(context, properties, file);
    }
}

/// <summary>schema-registry-stop: stops the registries started from this installation, and waits for them to exit.</summary>
internal sealed class SchemaRegistryStopVerb : Verb
{
    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        new ArgumentParser("Stops the schema registries that schema-registry-start runs.").Parse(arguments);
        var running = RunningNodes.FindSchemaRegistries(context);
        if (running.Count == 0)
            throw new VerbException("No schema registry to stop");
        await StopVerb.WaitForExitAsync(context, RunningNodes.Stop(running, context.Error));
        return 0;
    }
}
