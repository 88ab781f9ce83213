namespace Barnabas.Schemas.Protobuf;

/// <summary>A declaration in a .proto file. A parser creates it and <see cref="ProtoLinker"/> completes it; after that it is never modified.</summary>
internal abstract class ProtoElement
{
    protected ProtoElement(ProtoElement? parent, string name)
    {
        Parent = parent;
        Name = name;
        File = parent?.File ?? (ProtoFile)this;
        if (File.Elements.Count >= ProtoLimits.MaxDeclarations)
            throw new InvalidSchemaException($"The schema has more than {ProtoLimits.MaxDeclarations} declarations.");
        File.Elements.Add(this);
    }

    public ProtoElement? Parent { get; }

    public ProtoFile File { get; }

    public string Name { get; }

    /// <summary>The qualified name, without a leading dot. For a file, this is the package.</summary>
    public string FullName { get; set; } = "";

    /// <summary>The name without the package.</summary>
    public string LocalName => FullName[File.FullName.Length..].TrimStart('.');

    /// <summary>The options as they were written.</summary>
    public List<ProtoOption> Options { get; } = [];

    /// <summary>The options that have a definition, as a message of descriptor.proto. Null if there are none.</summary>
    public DynamicMessage? ResolvedOptions { get; set; }

    public IReadOnlyList<ProtoOption> UnresolvedOptions { get; set; } = [];

    public OptionValue? FindOption(string name) => Options.Find(option => option.Path is [var only] && only == name)?.Value;

    public bool HasFlag(string name) => FindOption(name) is OptionValue.Literal { Text: "true" };

    /// <summary>Returns the value of an editions feature, which is inherited from enclosing declarations, or null if it is not set.</summary>
    public string? FindFeature(string name) =>
        ResolvedOptions?.Find("features") is DynamicMessage features && features.Find(name) is int number
            ? features.Type.FindField(name)!.Enum?.FindName(number)
            : Parent?.FindFeature(name);

    public InvalidSchemaException Error(string problem) => new(this is ProtoFile ? $"The file {problem}." : $"'{FullName}' {problem}.");
}

/// <summary>A file or a message.</summary>
internal abstract class ProtoScope(ProtoElement? parent, string name) : ProtoElement(parent, name)
{
    public List<ProtoMessage> Messages { get; } = [];

    public List<ProtoEnum> Enums { get; } = [];

    public List<ProtoField> Extensions { get; } = [];
}

internal sealed class ProtoFile(string name) : ProtoScope(null, name)
{
    /// <summary>Every declaration in the file, parents first.</summary>
    public List<ProtoElement> Elements { get; } = [];

    public string? Syntax { get; set; }

    public string? Edition { get; set; }

    public bool IsProto3 => Syntax == "proto3";

    public bool IsProto2 => !IsProto3 && Edition is null;

    public List<ProtoImport> Imports { get; } = [];

    public List<ProtoService> Services { get; } = [];
}

/// <summary>An import. The modifier is <c>public</c>, <c>weak</c>, <c>option</c> or null.</summary>
internal sealed record ProtoImport(string Path, string? Modifier);

internal sealed class ProtoService(ProtoFile file, string name) : ProtoElement(file, name)
{
    public List<ProtoMethod> Methods { get; } = [];
}

internal sealed class ProtoMethod(ProtoService service, string name, RpcArgument input, RpcArgument output) : ProtoElement(service, name)
{
    public RpcArgument Input => input;

    public RpcArgument Output => output;
}

internal sealed record RpcArgument(bool IsStream, TypeReference Type);

/// <summary>A type name as it was written, and its declaration once it is linked. A scalar has no declaration.</summary>
internal sealed class TypeReference(string name)
{
    public string Name => name;

    public ProtoElement? Target { get; set; }

    public string QualifiedName => Target is null ? name : "." + Target.FullName;
}
