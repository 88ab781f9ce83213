using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;

namespace Barnabas.Streams.Json;

/// <summary>Rejects a type whose values would not survive being written as JSON and read back, by inspecting it and all types that it contains.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = DefaultJson.Unreachable)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = DefaultJson.Unreachable)]
internal sealed class RoundTripCheck(JsonSerializerOptions options)
{
    private static readonly Type[] Stacks = [typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>), typeof(IImmutableStack<>)];
    private static readonly Type[] NotData = [typeof(Lock), typeof(Lazy<>), typeof(Regex), typeof(SemaphoreSlim)];

    // Interactive queries resolve a serde with each call.
    private static readonly ConcurrentDictionary<Type, string?> s_problems = new();

    private readonly HashSet<Type> _visited = [];

    /// <exception cref="NotSupportedException">The type would lose data, or cannot be read.</exception>
    public static void Require(Type type, JsonSerializerOptions options)
    {
        var problem =
            type == typeof(object)
                ? "it would be read back as a JsonElement. Use the actual type"
                : s_problems.GetOrAdd(type, static (type, options) => new RoundTripCheck(options).FindProblem(type), options);
        if (problem is not null)
            throw new NotSupportedException($"The default serde cannot store {NameOf(type)}: {problem}, or pass a serde.");
    }

    /// <summary>Whether a collection enumerates its items in the reverse order of their insertion.</summary>
    public static bool IsStack(Type type) => Stacks.Contains(DefinitionOf(type));

    /// <summary>The definition of a generic type; any other type itself.</summary>
    public static Type DefinitionOf(Type type) => type.IsGenericType ? type.GetGenericTypeDefinition() : type;

    /// <summary>The name of a type with its type arguments.</summary>
    public static string NameOf(Type type) =>
        type.IsGenericType ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(NameOf))}>" : type.Name;

    private string? FindProblem(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (!_visited.Add(type))
            return null;
        if (type == typeof(StringBuilder))
            return "the text of a StringBuilder is not written. Use a string";
        if (type is { IsArray: true, IsSZArray: false })
            return $"{NameOf(type)} cannot be written as JSON. Use an array of arrays";
        var contract = options.GetTypeInfo(type);
        return contract.Kind switch
        {
            JsonTypeInfoKind.None => null,
            JsonTypeInfoKind.Object => FindInObject(contract),
            _ => FindInCollection(contract),
        };
    }

    private string? FindInCollection(JsonTypeInfo contract)
    {
        var type = contract.Type;
        if (IsStack(type))
            return $"{NameOf(type)} would be read back in reverse order. Use a list";
        if (!DefaultJson.CanCreate(contract))
            return $"{NameOf(type)} cannot be created from JSON. Use an array, a list, a HashSet or a Dictionary";
        if (contract.KeyType is { } key && options.GetTypeInfo(key).Kind != JsonTypeInfoKind.None)
            return $"{NameOf(key)} cannot be the key of a JSON object. Use string or numeric keys, or a list of pairs";

        // A subclass of a framework collection is written as its items only.
        var fields = DefaultJson.FieldsOf(type).ToList();
        if (fields.Exists(IsOfFramework) && fields.Find(field => !IsOfFramework(field) && IsData(field)) is { } lost)
            return $"only the items of {NameOf(type)} are written, not {NameOf(lost)}. Make the collection a property";
        return FindProblem(contract.ElementType!);
    }

    private string? FindInObject(JsonTypeInfo contract)
    {
        var type = contract.Type;
        var derivedTypes = contract.PolymorphismOptions?.DerivedTypes ?? [];
        if (derivedTypes.Any(derived => derived.TypeDiscriminator is null && derived.DerivedType != type) || (type.IsAbstract && derivedTypes.Count == 0))
            return $"the subtypes of {NameOf(type)} cannot be distinguished. Add [JsonDerivedType] with a type discriminator for each";
        var problem = derivedTypes.Select(derived => FindProblem(derived.DerivedType)).FirstOrDefault(found => found is not null);
        if (problem is not null || type.IsAbstract)
            return problem;
        var restored = contract
            .Properties.Where(property => property.Get is not null && (property.Set is not null || property.AssociatedParameter is not null))
            .ToList();
        return FindInConstructor(contract)
            ?? FindLostField(contract, restored)
            ?? restored
                .Where(property => property.CustomConverter is null)
                .Select(property => FindProblem(property.PropertyType))
                .FirstOrDefault(found => found is not null);
    }

    private static string? FindInConstructor(JsonTypeInfo contract)
    {
        if (contract.CreateObject is not null)
            return null;
        if (contract.ConstructorAttributeProvider is not ConstructorInfo constructor)
            return $"{NameOf(contract.Type)} has no constructor that JSON can use. Add a parameterless one, or mark one with [JsonConstructor]";
        var unbound = Array.Find(constructor.GetParameters(), parameter =>
            !contract.Properties.Any(property => property.AssociatedParameter?.Position == parameter.Position)
        );
        return unbound is null
            ? null
            : $"the constructor parameter {unbound.Name} of {NameOf(contract.Type)} has no property of the same name and type. Add a parameterless constructor";
    }

    private static string? FindLostField(JsonTypeInfo contract, List<JsonPropertyInfo> restored)
    {
        var type = contract.Type;
        var members = restored.Select(property => property.AttributeProvider).OfType<MemberInfo>().ToList();
        var properties = members.OfType<PropertyInfo>().ToList();
        var lost = DefaultJson.FieldsOf(type).Where(field => IsData(field) && !members.Exists(member => field.BelongsTo(member))).ToList();

        // A handwritten accessor may keep its value in a field of any name.
        lost.RemoveAll(field => properties.Exists(property => IsKeptIn(property, field)) || IsDerived(field, contract, properties));

        // Without constructor parameters, a read-only number or string is the same in all instances.
        if (!type.IsValueType && type.GetConstructors(DefaultJson.Declared).All(constructor => constructor.GetParameters().Length == 0))
            lost.RemoveAll(field => field.IsInitOnly && (field.FieldType.IsValueType || field.FieldType == typeof(string)));
        return lost.Count == 0 ? null : $"{NameOf(lost[0])} would not be restored. Mark it with [JsonInclude], or with [JsonIgnore] if it holds no state";
    }

    // Without a setter, a property is restored by the constructor, or through a field of its own name.
    private static bool IsKeptIn(PropertyInfo property, FieldInfo field) =>
        property.GetMethod?.Reaches(field) is true
        && (property.SetMethod?.Reaches(field) ?? !DefaultJson.FieldsOf(property.DeclaringType).Any(other => other.BelongsTo(property)));

    // Whether a number or string is assigned only by code that also runs during deserialization, and does not accumulate.
    private static bool IsDerived(FieldInfo field, JsonTypeInfo contract, List<PropertyInfo> restored) =>
        field.IsPrivate
        && (field.FieldType.IsValueType || field.FieldType == typeof(string))
        && FieldUsage
            .WritersOf(field)
            .All(writer =>
                writer switch
                {
                    ConstructorInfo constructor when contract.CreateObject is not null => !contract.Type.IsValueType && constructor.GetParameters().Length == 0,
                    ConstructorInfo => contract.ConstructorAttributeProvider is ConstructorInfo used && used.HasSameMetadataDefinitionAs(writer),
                    _ => !writer.Loads(field) && restored.Exists(property => property.SetMethod?.HasSameMetadataDefinitionAs(writer) is true),
                }
            );

    private static bool IsData(FieldInfo field) =>
        !NotData.Contains(DefinitionOf(field.FieldType))
        && !field.FieldType.IsAssignableTo(typeof(Delegate))
        && !IsIgnored(field)
        && !field.DeclaringType!.GetProperties(DefaultJson.Declared).Any(property => field.BelongsTo(property) && IsIgnored(property))
        && !IsLockObject(field);

    private static bool IsLockObject(FieldInfo field) =>
        field.FieldType == typeof(object) && FieldUsage.WritersOf(field).All(writer => writer is ConstructorInfo);

    private static bool IsIgnored(MemberInfo member) => member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition == JsonIgnoreCondition.Always;

    private static bool IsOfFramework(FieldInfo field) => field.DeclaringType!.Namespace?.StartsWith("System", StringComparison.Ordinal) is true;

    private static string NameOf(FieldInfo field) => $"{NameOf(field.DeclaringType!)}.{field.Name.TrimStart('<').Split('>')[0]}";
}
