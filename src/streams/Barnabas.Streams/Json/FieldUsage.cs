using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace Barnabas.Streams.Json;

/// <summary>Reads the IL of handwritten accessors, because a field's name does not show how a property uses it. Thread-safe.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = DefaultJson.Unreachable)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = DefaultJson.Unreachable)]
internal static class FieldUsage
{
    private static readonly Dictionary<short, OpCode> Codes = typeof(OpCodes)
        .GetFields()
        .Select(field => field.GetValue(null))
        .OfType<OpCode>()
        .ToDictionary(code => code.Value);

    /// <summary>Whether a getter returns the field's value or, for a collection, all its items. A lock or lazy initialization is allowed.</summary>
    public static bool Returns(this MethodInfo getter, FieldInfo field, bool isCollection)
    {
        if (getter.IsDefined(typeof(CompilerGeneratedAttribute)))
            return true;
        var body = Read(getter);
        if (body.Exists(step => step.Code == OpCodes.Stfld && step.Uses(field)))
            return true;
        if (body.Exists(step => step.Field is { IsStatic: false } other && !step.Uses(field) && !IsLock(other.FieldType)))
            return false;
        var rest = body.SkipWhile(step => !step.Uses(field)).ToList();
        return rest.Count > 0 && rest.TrueForAll(step => isCollection ? KeepsItems(step) : KeepsValue(step));
    }

    /// <summary>Whether a setter converts its value.</summary>
    public static bool Computes(this MethodInfo setter) => !Read(setter).TrueForAll(KeepsValue);

    /// <summary>Whether an accessor uses a field, directly or through other methods of its type.</summary>
    public static bool Reaches(this MethodBase accessor, FieldInfo field) => Reaches(accessor, field, []);

    /// <summary>Whether a method reads a field.</summary>
    public static bool Loads(this MethodBase method, FieldInfo field) => Read(method).Exists(step => step.Code != OpCodes.Stfld && step.Uses(field));

    /// <summary>The methods that can change a private field, including lambdas and state machines.</summary>
    public static IEnumerable<MethodBase> WritersOf(FieldInfo field) =>
        MethodsOf(field.DeclaringType!)
            .Where(method => Read(method).Exists(step => (step.Code == OpCodes.Stfld || step.Code == OpCodes.Ldflda) && step.Uses(field)));

    private static bool Reaches(MethodBase method, FieldInfo field, HashSet<MethodBase> visited) =>
        visited.Add(method)
        && Read(method)
            .Exists(step =>
                step.Uses(field)
                || (step.Method is { DeclaringType: { } owner } called && owner.IsAssignableFrom(method.DeclaringType) && Reaches(called, field, visited))
            );

    private static IEnumerable<MethodBase> MethodsOf(Type type) =>
        type.GetMembers(DefaultJson.Declared | BindingFlags.Static)
            .OfType<MethodBase>()
            .Concat(type.GetNestedTypes(BindingFlags.Public | BindingFlags.NonPublic).SelectMany(MethodsOf));

    private static bool IsLock(Type type) => type == typeof(object) || type.Namespace == "System.Threading";

    // Arithmetic and comparisons pop two values.
    private static bool KeepsValue(Instruction step) =>
        step.Method is { DeclaringType: { } owner } called
            ? IsLock(owner) || (called is MethodInfo method ? method.ReturnType == typeof(void) : Nullable.GetUnderlyingType(owner) is not null)
            : step.Code.StackBehaviourPop != StackBehaviour.Pop1_pop1 && step.Code != OpCodes.Neg && step.Code != OpCodes.Not;

    // Copies and views come from the framework, or from types that the compiler generates in the global namespace.
    private static bool KeepsItems(Instruction step) =>
        step.Method is not { DeclaringType: { } owner } called
        || (
            owner.Namespace == "System.Linq"
                ? called.Name.StartsWith("To", StringComparison.Ordinal) || called.Name == nameof(Enumerable.AsEnumerable)
                : !owner.IsAssignableTo(typeof(Delegate))
                    && called.Name is not ("GetRange" or "Slice")
                    && (owner.Namespace?.StartsWith("System", StringComparison.Ordinal) is true || owner.Name.StartsWith('<') || KeepsValue(step))
        );

    private static List<Instruction> Read(MethodBase method)
    {
        var bytes = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        List<Instruction> body = [];
        for (var position = 0; position < bytes.Length; )
        {
            var code = Codes[bytes[position] == 0xFE ? BinaryPrimitives.ReadInt16BigEndian(bytes.AsSpan(position)) : bytes[position]];
            position += code.Size;
            var operand = bytes.Length - position >= sizeof(int) ? BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(position)) : 0;
            body.Add(new Instruction(method, code, operand));
            position += code.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * operand),
                _ => 4,
            };
        }

        return body;
    }

    private readonly record struct Instruction(MethodBase Owner, OpCode Code, int Token)
    {
        public FieldInfo? Field => Code.OperandType == OperandType.InlineField ? Resolve() as FieldInfo : null;

        public MethodBase? Method => Code.OperandType == OperandType.InlineMethod ? Resolve() as MethodBase : null;

        public bool Uses(FieldInfo field) => Field?.HasSameMetadataDefinitionAs(field) is true;

        private MemberInfo? Resolve() =>
            Owner.Module.ResolveMember(Token, Owner.DeclaringType!.GetGenericArguments(), Owner.IsGenericMethod ? Owner.GetGenericArguments() : null);
    }
}
