using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace Barnabas.Architecture.Tests;

/// <summary>The plugin API and the worker ship in one assembly, so the compiler cannot keep connectors from using the worker's types.</summary>
public sealed class ConnectorApiTests
{
    public static TheoryData<string> Connectors() =>
        new(Repository.SourceFiles("src/connect/connectors", "*.csproj").Select(file => Path.GetFileNameWithoutExtension(file)));

    [Theory]
    [MemberData(nameof(Connectors))]
    public void A_connector_uses_only_the_plugin_API(string connector)
    {
        var api = Assembly.Load("Barnabas.Connect.Api");
        using var file = new PEReader(File.OpenRead(Path.Combine(AppContext.BaseDirectory, connector + ".dll")));
        var metadata = file.GetMetadataReader();
        var connect = metadata.AssemblyReferences.Single(handle => metadata.GetString(metadata.GetAssemblyReference(handle).Name) == "Barnabas.Connect");
        var used = metadata
            .TypeReferences.Select(metadata.GetTypeReference)
            .Where(type => type.ResolutionScope == (EntityHandle)connect)
            .Select(type => $"{metadata.GetString(type.Namespace)}.{metadata.GetString(type.Name)}")
            .ToList();

        Assert.NotEmpty(used);
        Assert.DoesNotContain(used, name => api.GetType(name) is null);
    }
}
