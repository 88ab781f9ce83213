using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Client.Serialization;

namespace Barnabas.Streams.Json;

/// <summary>
/// The JSON options of the default serde. System.Text.Json writes every public member but reads only those with a public setter, which would reset an
/// aggregate with each record. These options write the same bytes and read all of them back.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Unreachable)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Unreachable)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Unreachable)]
[UnconditionalSuppressMessage("AOT", "IL3050", Justification = Unreachable)]
internal static class DefaultJson
{
    public const string Unreachable = "Runs only if reflection-based JSON is enabled, which it is not in a trimmed application.";
    public const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>The serializer options for source and sink topics.</summary>
    public static JsonSerializerOptions ForTopics { get; } = Create(isReadBack: false);

    /// <summary>The serializer options for data that the application reads back.</summary>
    public static JsonSerializerOptions ForState { get; } = Create(isReadBack: true);

    /// <summary>The instance fields of a type and of its base types.</summary>
    public static IEnumerable<FieldInfo> FieldsOf(Type? type) => type is null ? [] : type.GetFields(Declared).Concat(FieldsOf(type.BaseType));

    /// <summary>Whether a field belongs to a member by its name: <c>_sum</c>, <c>m_sum</c> and the compiler's fields all belong to <c>Sum</c>.</summary>
    public static bool BelongsTo(this FieldInfo field, MemberInfo member)
    {
        var name =
            field.Name.StartsWith('<') ? field.Name[1..field.Name.IndexOf('>', StringComparison.Ordinal)]
            : field.Name.StartsWith("m_", StringComparison.Ordinal) ? field.Name[2..]
            : field.Name;
        return name.Trim('_').Equals(member.Name.Trim('_'), StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Whether System.Text.Json can create a collection type.</summary>
    public static bool CanCreate(JsonTypeInfo collection)
    {
        try
        {
            JsonSerializer.Deserialize(collection.Kind == JsonTypeInfoKind.Dictionary ? "{}" : "[]", collection);
            return true;
        }
        catch (NotSupportedException)
        {
            // JsonTypeInfo does not expose this information.
            return false;
        }
    }

    /// <summary>The type of a collection's items; null for any other type.</summary>
    public static Type? ElementTypeOf(Type type) =>
        type == typeof(string)
            ? null
            : type.GetInterfaces()
                .Append(type)
                .FirstOrDefault(one => one.IsGenericType && one.GetGenericTypeDefinition() == typeof(IEnumerable<>))
                ?.GenericTypeArguments[0];

    /// <summary>
    /// Creates the exception for a value that must not be serialized. It wraps a NotSupportedException, because the serializer would hide the message of an
    /// unwrapped one.
    /// </summary>
    public static SerializationException Unsupported(string message) => new(message, new NotSupportedException(message));

    private static JsonSerializerOptions Create(bool isReadBack)
    {
        var options = new JsonSerializerOptions(JsonSerializerDefaults.Web) { IncludeFields = true };

        // The initial value of a minimum is often infinity.
        options.NumberHandling |= JsonNumberHandling.AllowNamedFloatingPointLiterals;
        if (!JsonSerializer.IsReflectionEnabledByDefault)
            return options;
        var resolver = new DefaultJsonTypeInfoResolver { Modifiers = { AddSetters, UsePrivateConstructor, RejectTasks } };
        if (isReadBack)
        {
            resolver.Modifiers.Add(CollectionComparers.RestoreInSetters);
            resolver.Modifiers.Add(ValueTraits.Observe);
        }

        options.TypeInfoResolver = resolver;
        return options;
    }

    private static void AddSetters(JsonTypeInfo type)
    {
        foreach (var property in type.Properties.Where(property => property is { Get: not null, Set: null, AssociatedParameter: null }))
        {
            property.Set = property.AttributeProvider switch
            {
                FieldInfo field => FieldSetter(field, property),
                PropertyInfo member => PropertySetter(member, FieldsOf(type.Type).FirstOrDefault(field => field.BelongsTo(member)), property),
                _ => null,
            };
        }
    }

    // A computed value must not be written back into its field, unless the setter converts it: each round trip would apply the computation again.
    private static Action<object, object?>? PropertySetter(PropertyInfo member, FieldInfo? field, JsonPropertyInfo property)
    {
        var isComputed = field is not null && member.GetMethod?.Returns(field, ElementTypeOf(member.PropertyType) is not null) is not true;
        if (member.SetMethod is { } setter && CanRead(property) && (!isComputed || setter.Computes()))
            return member.SetValue;
        return field is null || isComputed ? null : FieldSetter(field, property);
    }

    private static bool CanRead(JsonPropertyInfo property) =>
        property.CustomConverter is not null
        || PlainContract(property.PropertyType) is not { Kind: JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary } collection
        || CanCreate(collection);

    // Null if the field does not hold the property's value as it is, like cents behind a price.
    private static Action<object, object?>? FieldSetter(FieldInfo field, JsonPropertyInfo property)
    {
        if (!CanRead(property))
            return null;
        if (ElementTypeOf(property.PropertyType) is not { } element)
            return field.FieldType.IsAssignableFrom(property.PropertyType) || property.PropertyType.IsAssignableFrom(field.FieldType) ? Assign : null;
        if (element != ElementTypeOf(field.FieldType) || RoundTripCheck.IsStack(field.FieldType))
            return null;
        var refill = typeof(DefaultJson)
            .GetMethod(nameof(TryRefill), BindingFlags.Static | BindingFlags.NonPublic)!
            .MakeGenericMethod(element)
            .CreateDelegate<Func<object?, object, bool>>();
        return (target, value) =>
        {
            // Null in the input leaves a get-only collection as the constructor created it.
            if (value is not null && !refill(field.GetValue(target), value))
                Assign(target, value);
        };

        // A view such as IReadOnlyCollection<T> is read as a list, whatever the field is.
        void Assign(object target, object? value) =>
            field.SetValue(
                target,
                value is null || field.FieldType.IsInstanceOfType(value)
                    ? value
                    : JsonSerializer.Deserialize(JsonSerializer.SerializeToUtf8Bytes(value, property.PropertyType, ForTopics), field.FieldType, ForTopics)
            );
    }

    // Keeps the set or dictionary that the constructor created, and thereby its comparer.
    private static bool TryRefill<T>(object? existing, object items)
    {
        if (ReferenceEquals(existing, items))
            return true;
        if (existing is not ICollection<T> { IsReadOnly: false } collection || existing is IList<T>)
            return false;
        collection.Clear();
        foreach (var item in (IEnumerable<T>)items)
            collection.Add(item);
        return true;
    }

    // The options that are being configured cannot be used yet.
    private static JsonTypeInfo PlainContract(Type type) => JsonSerializerOptions.Web.GetTypeInfo(type);

    private static void UsePrivateConstructor(JsonTypeInfo type)
    {
        if (
            type is { Kind: JsonTypeInfoKind.Object, CreateObject: null, ConstructorAttributeProvider: null, Type.IsAbstract: false }
            && type.Type.GetConstructor(Declared, Type.EmptyTypes) is { } constructor
        )
        {
            type.CreateObject = () => constructor.Invoke(null);
        }
    }

    private static void RejectTasks(JsonTypeInfo type)
    {
        if (type.Kind == JsonTypeInfoKind.Object && AsyncLambdas.IsAwaitable(type.Type))
            type.OnSerializing = _ => throw Unsupported("The key or value contains a task. Await it in MapAsync or MapValuesAsync, and use its result.");
    }
}
