using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;

namespace Barnabas.Streams.Json;

/// <summary>A part of a value that may not survive a round trip through JSON, although the value's type passes <see cref="RoundTripCheck"/>.</summary>
internal abstract record ValueTrait
{
    /// <summary>Describes the problem that losing this trait causes, and how to fix it.</summary>
    public abstract string Describe();
}

/// <summary>Collects the traits of a value while it is serialized. Thread-safe.</summary>
internal static class ValueTraits
{
    [ThreadStatic]
    private static List<ValueTrait>? s_found;

    /// <summary>Replaces the current thread's list of collected traits, and returns the previous list. Null means no traits.</summary>
    public static List<ValueTrait>? Exchange(List<ValueTrait>? traits)
    {
        (traits, s_found) = (s_found, traits);
        return traits;
    }

    /// <summary>Adds callbacks to a type's JSON contract that collect the traits of each value as it is serialized.</summary>
    public static void Observe(JsonTypeInfo contract)
    {
        var type = contract.Type;
        if (contract.Kind == JsonTypeInfoKind.None)
            return;
        if (contract.Kind != JsonTypeInfoKind.Object && !type.IsArray && !type.IsValueType)
            contract.OnSerializing += value => ObserveCollection(value, type);
        if (contract is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null, Type.IsSealed: false })
        {
            contract.OnSerializing += value =>
            {
                if (value.GetType() != type)
                    Add(new Subclass(value.GetType(), type));
            };
        }

        if (contract.Kind == JsonTypeInfoKind.Object)
            ObserveCoupledProperties(contract);
    }

    private static void ObserveCollection(object collection, Type declared)
    {
        if (!declared.IsInterface && collection.GetType() != declared)
            Add(new Subclass(collection.GetType(), declared));

        // Comparers that are created by an initializer are different instances each time.
        if (CollectionComparers.Find(collection, declared) is { } comparer)
            Add(new Compared(collection.GetType(), declared, comparer as StringComparer ?? (object)comparer.GetType()));
    }

    // A setter that reads or writes another property makes the result depend on the order of deserialization.
    private static void ObserveCoupledProperties(JsonTypeInfo contract)
    {
        var restored = contract
            .Properties.Where(property => property.Get is not null && (property.Set is not null || property.AssociatedParameter is not null))
            .ToList();
        var members = restored.Select(property => property.AttributeProvider).OfType<MemberInfo>().ToList();
        if (!members.OfType<PropertyInfo>().Any(UsesOtherMember))
            return;
        var scalars = restored.FindAll(property =>
            (Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType) is var type
            && Type.GetTypeCode(type) != TypeCode.Object
            && property.CustomConverter is null
            && property.ShouldSerialize is null
        );
        contract.OnSerializing += value =>
        {
            foreach (var property in scalars)
                Add(new Scalar(contract.Type, (property.AttributeProvider as MemberInfo)?.Name, property.Get!(value)));
        };

        bool UsesOtherMember(PropertyInfo property) =>
            property.SetMethod is { } setter
            && !setter.IsDefined(typeof(CompilerGeneratedAttribute))
            && DefaultJson.FieldsOf(contract.Type).Any(field => !field.BelongsTo(property) && members.Exists(field.BelongsTo) && setter.Reaches(field));
    }

    private static void Add(ValueTrait trait) => (s_found ??= []).Add(trait);

    private sealed record Subclass(Type Actual, Type Declared) : ValueTrait
    {
        public override string Describe() =>
            $"a {RoundTripCheck.NameOf(Actual)} would be read back as a {RoundTripCheck.NameOf(Declared)}. Declare the subclass, add [JsonDerivedType] for it";
    }

    private sealed record Compared(Type Actual, Type Declared, object Comparer) : ValueTrait
    {
        public override string Describe() =>
            (
                Actual == Declared
                    ? $"a {RoundTripCheck.NameOf(Actual)} would be read back without its comparer"
                    : $"a {RoundTripCheck.NameOf(Actual)} that is declared as {RoundTripCheck.NameOf(Declared)} would be read back as another collection"
            ) + ". Create it in the initializer of a property";
    }

    private sealed record Scalar(Type Owner, string? Name, object? Value) : ValueTrait
    {
        public override string Describe() =>
            $"{RoundTripCheck.NameOf(Owner)}.{Name} would be read back with another value, because a setter uses another property. Move that logic to a method";
    }
}
