namespace Barnabas.Schemas.Protobuf;

/// <summary>The declarations of a schema and its references, which take precedence over the built-in ones.</summary>
internal sealed class SymbolTable(SymbolTable? builtIn)
{
    private readonly Dictionary<string, ProtoFile> _files = [];
    private readonly Dictionary<string, ProtoElement> _elements = [];
    private readonly Dictionary<(string Extendee, int Number), ProtoField> _extensions = [];

    public SymbolTable BuiltIn => builtIn ?? this;

    public ProtoFile? FindFile(string name) => _files.GetValueOrDefault(name) ?? builtIn?.FindFile(name);

    public ProtoElement? Find(string fullName) => _elements.GetValueOrDefault(fullName) ?? builtIn?.Find(fullName);

    public ProtoField? FindExtension(ProtoMessage message, int number) =>
        _extensions.GetValueOrDefault((message.FullName, number)) ?? builtIn?.FindExtension(message, number);

    /// <summary>Finds the type of a <c>google.protobuf.Any</c>. The URL is only a name, and is never fetched.</summary>
    public ProtoMessage? FindByTypeUrl(string url) => Find(url[(url.LastIndexOf('/') + 1)..]) as ProtoMessage;

    public void AddFile(ProtoFile file) => _files[file.Name] = file;

    public void Add(ProtoElement element)
    {
        if (_elements.TryAdd(element.FullName, element))
            return;
        var file = _elements[element.FullName].File;
        throw element.Error(file == element.File ? "is defined twice" : $"is already defined in {file.Name}");
    }

    public void AddExtension(ProtoField field)
    {
        var key = (field.Extendee!.Target!.FullName, field.Number);
        // Like protoc, tolerate unrelated files that chose the same number.
        if (!_extensions.TryAdd(key, field) && _extensions[key].File == field.File)
            throw field.Error($"has the number {field.Number}, which '{_extensions[key].Name}' already uses");
    }
}
