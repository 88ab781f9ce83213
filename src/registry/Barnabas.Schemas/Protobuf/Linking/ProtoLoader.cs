using System.Buffers.Text;

namespace Barnabas.Schemas.Protobuf;

/// <summary>Parses and links one schema and the references that it imports. It never reads a file. Not thread-safe.</summary>
internal sealed class ProtoLoader(IReadOnlyList<ResolvedReference> references)
{
    private readonly ProtoLinker _linker = new(new(BuiltInImports.Symbols));

    // If the references include several versions of a file, the last one is used.
    private readonly Dictionary<string, string> _unloaded = references
        .GroupBy(reference => reference.Name)
        .ToDictionary(file => file.Key, file => file.Last().Text);
    private readonly Stack<string> _loading = [];
    private int _declarations;

    public SymbolTable Symbols => _linker.Symbols;

    // Base64 allows spaces, so a few plain words could pass for it.
    public static bool IsDescriptor(string text) => !text.AsSpan().Trim().Contains(' ') && Base64.IsValid(text);

    public ProtoFile Load(string name, string text, bool validate)
    {
        try
        {
            return LoadFile(name, text, validate);
        }
        catch (InvalidSchemaException e) when (_loading.TryPeek(out var reference))
        {
            throw new InvalidSchemaException($"Invalid reference '{SchemaJson.Abbreviate(reference)}': {e.Message}", e);
        }
    }

    private ProtoFile LoadFile(string name, string text, bool validate)
    {
        ProtoFile file;
        if (IsDescriptor(text))
            file = DescriptorReader.Read(name, Convert.FromBase64String(text), Symbols, read => Link(read, validate));
        else
            Link(file = ProtoParser.Parse(name, text), validate);
        _linker.ResolveOptions(file, validate);
        return file;
    }

    private void Link(ProtoFile file, bool validate)
    {
        if ((_declarations += file.Elements.Count) > ProtoLimits.MaxDeclarations)
            throw new InvalidSchemaException($"The schema and its references have more than {ProtoLimits.MaxDeclarations} declarations.");
        if (_loading.Count > SchemaLimits.MaxReferenceDepth)
            throw new InvalidSchemaException($"The imports are nested more than {SchemaLimits.MaxReferenceDepth} levels deep.");
        foreach (var import in file.Imports)
            LoadReference(import.Path);
        // Other registries accept references whose names differ from the import paths.
        if (!validate && _loading.Count == 0 && file.Imports.Any(import => Symbols.FindFile(import.Path) is null))
        {
            foreach (var reference in references)
                LoadReference(reference.Name);
        }
        _linker.Link(file, validate);
    }

    private void LoadReference(string name)
    {
        if (!_unloaded.Remove(name, out var text))
            return;
        _loading.Push(name);
        LoadFile(name, text, validate: false);
        _loading.Pop();
    }
}
