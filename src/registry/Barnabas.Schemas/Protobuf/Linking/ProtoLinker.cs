using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Barnabas.Schemas.Protobuf;

/// <summary>Resolves the names and options of files, dependencies first. Imports come only from the symbol table. Not thread-safe.</summary>
internal sealed class ProtoLinker(SymbolTable symbols)
{
    private readonly HashSet<ProtoFile> _visibleFiles = [];
    private long _work;

    public SymbolTable Symbols => symbols;

    public void Link(ProtoFile file, bool validate)
    {
        ResolveImports(file, validate);
        foreach (var element in file.Elements.Skip(1))
            Declare(element);
        foreach (var field in file.Elements.OfType<ProtoField>())
            LinkField(field, validate);
        foreach (var method in file.Elements.OfType<ProtoMethod>())
        {
            ResolveMessage(method.Input.Type, method, validate);
            ResolveMessage(method.Output.Type, method, validate);
        }
        foreach (var message in file.Elements.OfType<ProtoMessage>())
            message.IndexFields();
        ProtoValidator.CheckStructure(file);
        foreach (var message in file.Messages)
            message.WellKnownName = symbols.BuiltIn.Find(message.FullName) is ProtoMessage known && HasSameFields(message, known) ? message.FullName : null;
        symbols.AddFile(file);
    }

    /// <summary>Completes the file that was linked last.</summary>
    public void ResolveOptions(ProtoFile file, bool validate)
    {
        foreach (var element in file.Elements)
        {
            if (element.Options.Count > 0)
                new OptionResolver(this, element).Resolve(validate);
            (element as ProtoField)?.ApplyFeatures();
        }
    }

    /// <summary>Searches the scopes around a declaration, innermost first. Prefers a match in an imported file.</summary>
    public ProtoElement? Find(string name, ProtoElement context, Func<ProtoElement, bool> accepts)
    {
        ProtoElement? notImported = null;
        var scope = name.StartsWith('.') ? "" : (context.Parent ?? context).FullName;
        while (true)
        {
            if (symbols.Find(Qualify(scope, name.TrimStart('.'))) is { } found && accepts(found))
            {
                if (_visibleFiles.Contains(found.File))
                    return found;
                notImported ??= found;
            }
            if (scope == "")
                return notImported;
            scope = scope[..Math.Max(0, scope.LastIndexOf('.'))];
        }
    }

    private void ResolveImports(ProtoFile file, bool validate)
    {
        _visibleFiles.Clear();
        _visibleFiles.Add(file);
        var pending = new Queue<ProtoImport>(file.Imports);
        while (pending.TryDequeue(out var import))
        {
            var imported = symbols.FindFile(import.Path);
            if (imported is null && validate && import.Modifier != "option")
                throw file.Error($"imports {ProtoStrings.Quote(SchemaJson.Abbreviate(import.Path))}, which is neither built in nor the name of a reference");
            if (imported is null || !_visibleFiles.Add(imported))
                continue;
            AddWork(imported.Imports.Sum(inner => inner.Path.Length + 1));
            foreach (var inner in imported.Imports.Where(inner => inner.Modifier == "public"))
                pending.Enqueue(inner);
        }
    }

    private void Declare(ProtoElement element)
    {
        element.FullName = Qualify(element.Parent!.FullName, element.Name);
        if (element.FullName.Length > ProtoLimits.MaxNameLength)
            throw new InvalidSchemaException($"The qualified name of '{element.Name}' is longer than {ProtoLimits.MaxNameLength} characters.");
        if (element is not ExtensionRanges)
            symbols.Add(element);
    }

    private void LinkField(ProtoField field, bool validate)
    {
        if (field.Type.Target is null && ProtoScalars.TryGetKind(field.Type.Name, out var scalar))
            field.Kind = scalar;
        else if (ResolveType(field.Type, field, validate) is ProtoEnum)
            field.Kind = FieldKind.Enum;
        else if (field.Kind != FieldKind.Group)
            field.Kind = FieldKind.Message;
        field.ApplyFeatures();
        if (field.Extendee is null)
            return;
        ResolveMessage(field.Extendee, field, validate);
        symbols.AddExtension(field);
    }

    private void ResolveMessage(TypeReference type, ProtoElement user, bool validate)
    {
        if (ResolveType(type, user, validate) is not ProtoMessage)
            throw user.Error($"refers to '{type.Name}', which is not a message");
    }

    private ProtoElement ResolveType(TypeReference type, ProtoElement user, bool validate)
    {
        type.Target ??= Find(type.Name, user, found => found is ProtoMessage or ProtoEnum)
            ?? throw user.Error($"refers to the undefined type '{SchemaJson.Abbreviate(type.Name)}'");
        if (validate && !_visibleFiles.Contains(type.Target.File))
            throw user.Error($"refers to '{type.Name}', but the file does not import \"{type.Target.File.Name}\"");
        return type.Target;
    }

    private static bool HasSameFields(ProtoMessage message, ProtoMessage known) =>
        message.Fields.Count == known.Fields.Count
        && known.Fields.All(expected =>
            message.FindField(expected.Number) is { } actual
            && (actual.Name, actual.Kind, actual.Label, actual.Type.QualifiedName)
                == (expected.Name, expected.Kind, expected.Label, expected.Type.QualifiedName)
            && (!expected.IsMap || (actual.IsMap && HasSameFields(actual.Message!, expected.Message!)))
        );

    private string Qualify(string scope, string name)
    {
        AddWork(scope.Length + name.Length);
        return scope == "" ? name : $"{scope}.{name}";
    }

    private void AddWork(int amount)
    {
        if ((_work += amount) > ProtoLimits.MaxLinkingWork)
            throw new InvalidSchemaException("The schema is too complex: resolving its names exceeds the work limit.");
    }
}
