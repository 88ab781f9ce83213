using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using Barnabas.Broker.Node;
using Barnabas.Broker.Tiering;
using Barnabas.Cli.Verbs.Server;
using Barnabas.Server;

namespace Barnabas.Cli.Tests.Server;

/// <summary>
/// Finds the configuration keys that a node reads, in the IL that is reachable from the commands that start it. A key is read if its name is passed to
/// a lookup, unless that happens in validation code, or the value goes directly to validation code or into a property whose getter is unreachable.
/// </summary>
internal sealed class KeyReads
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    private static readonly string[] Assemblies =
    [
        "barnabas",
        "Barnabas.Broker",
        "Barnabas.Client",
        "Barnabas.Configuration",
        "Barnabas.Coordination",
        "Barnabas.Metadata",
        "Barnabas.Raft",
        "Barnabas.Server",
        "Barnabas.Storage",
        "Barnabas.Tiering",
        "Barnabas.Transport",
    ];

    // Types and methods that only reject or describe settings.
    private static readonly string[] Validation =
    [
        "BrokerConfigChecks",
        "BrokerConfigDescriber",
        "DynamicConfigRules",
        "DynamicThreadPools",
        "GroupConfig.Validate",
        "IneffectiveSecurityKeys",
        "IneffectiveSetting",
        "JavaProviderSettings",
        "LogDirNames",
        "OutgoingLoginCheck",
        "ResourceConfigValidation",
        "SaslClasses",
        "StartupValidation",
        "TieredStorageCheck",
        "TieredTopics",
        "TopicConfig.Validate",
        "TopicConfigDescriber",
        "TopicConfigSynonyms",
        "UnknownBrokerKeys",
    ];

    // The members that the compiler generates for a record use all of its properties.
    private static readonly string[] RecordMembers = ["PrintMembers", "Equals", "GetHashCode", "ToString"];

    private static readonly Dictionary<short, OpCode> OpCodesByValue = typeof(OpCodes)
        .GetFields()
        .Select(field => (OpCode)field.GetValue(null)!)
        .ToDictionary(code => code.Value);

    private readonly Dictionary<(Module, int), Instruction[]> _bodies = [];
    private readonly Dictionary<(Module, int), MethodBase> _reachable;
    private readonly ILookup<Module, string> _literals;
    private readonly ILookup<FieldInfo, string> _fieldValues;

    public KeyReads()
    {
        // StartupValidation calls TieringActivation, and the node runs with its result.
        Type[] commands = [typeof(NodeRunner), typeof(NodeConfiguration), typeof(StartVerb), typeof(TieringActivation)];
        _reachable = FindReachable(commands.SelectMany(type => type.GetMethods(Declared)), followsVirtualCalls: true);
        _literals = _reachable
            .Values.SelectMany(method => BodyOf(method).Select(instruction => instruction.Operand).OfType<string>().Select(text => (method.Module, Text: text)))
            .Distinct()
            .ToLookup(literal => literal.Module, literal => literal.Text);
        _fieldValues = _reachable.Values.SelectMany(method => StoredLiterals(BodyOf(method))).ToLookup(stored => stored.Field, stored => stored.Text);
        All = ReadsOf(_reachable.Values, _reachable.Values);
        var dynamic = FindReachable(_reachable.Values.SelectMany(DynamicRootsIn), followsVirtualCalls: false).Values;
        var dynamicTypes = dynamic.Select(OuterTypeOf).ToHashSet();
        Dynamic = ReadsOf(dynamic, _reachable.Values.Where(method => dynamicTypes.Contains(OuterTypeOf(method))));
    }

    /// <summary>The names that are read, with the types that read them.</summary>
    public ILookup<string, string> All { get; }

    /// <summary>The names that are read from the current configuration, or when it changes.</summary>
    public ILookup<string, string> Dynamic { get; }

    private IEnumerable<MethodBase> DynamicRootsIn(MethodBase method)
    {
        MethodBase? handler = null;
        foreach (var (code, operand) in BodyOf(method))
        {
            if (operand is not MethodBase target)
                continue;
            var name = $"{target.DeclaringType!.Name}.{target.Name}";
            if (code == OpCodes.Ldftn)
                handler = target;
            else if (name is "DynamicBrokerConfig.add_Changed" or "DynamicBrokerConfig.add_Altered")
                yield return handler!;
            else if (name is "DynamicBrokerConfig.get_Current" or "ControllerState.get_EffectiveConfig" && !IsComposition(method))
                yield return method;
        }

        static bool IsComposition(MethodBase method) => method.Name == "MoveNext" && OuterTypeOf(method).Namespace == typeof(BrokerNode).Namespace;
    }

    private ILookup<string, string> ReadsOf(IEnumerable<MethodBase> methods, IEnumerable<MethodBase> composingMethods) =>
        methods
            .Where(ReadsNodeKeys)
            .SelectMany(method => LiteralReads(BodyOf(method)).Select(key => (key, method)))
            .Concat(composingMethods.Where(ReadsNodeKeys).SelectMany(method => ComposedNames(method).Select(key => (key, method))))
            .ToLookup(read => read.key, read => OuterTypeOf(read.method).Name);

    // Clients have their own keys with the same names. A node passes only its sasl.* keys on to them as text.
    private static bool ReadsNodeKeys(MethodBase method) =>
        method.Module.Assembly.GetName().Name != "Barnabas.Client" || OuterTypeOf(method).Name is "SaslClients" or "SaslOptions";

    private IEnumerable<string> LiteralReads(Instruction[] body)
    {
        for (var at = 0; at < body.Length; at++)
        {
            string[] keys = body[at].Operand switch
            {
                string key => [key],
                FieldInfo field when body[at].Code == OpCodes.Ldfld || body[at].Code == OpCodes.Ldsfld => [.. _fieldValues[field]],
                _ => [],
            };
            if (keys.Length == 0 || CallsAfter(body, at) is not [var lookup, .. var consumers] || !IsLookup(lookup))
                continue;
            var consumer = consumers.FirstOrDefault(IsScanned);
            var getter = consumer?.DeclaringType!.GetProperties(Declared).FirstOrDefault(property => property.SetMethod == consumer)?.GetMethod;
            if ((consumer is not null && IsValidation(consumer)) || (getter is not null && !_reachable.ContainsKey(IdOf(getter))))
                continue;
            foreach (var key in keys)
                yield return key;
        }
    }

    // Literals that are assigned to a field, directly or as a branch of a conditional expression.
    private static IEnumerable<(FieldInfo Field, string Text)> StoredLiterals(Instruction[] body)
    {
        for (var at = 0; at < body.Length; at++)
        {
            if (body[at].Operand is not string text)
                continue;
            var next = body.Skip(at).FirstOrDefault(other => other.Code != OpCodes.Ldstr && other.Code.FlowControl != FlowControl.Branch);
            if (next.Operand is FieldInfo field && (next.Code == OpCodes.Stfld || next.Code == OpCodes.Stsfld))
                yield return (field, text);
        }
    }

    // Such as prefix + ".segment.bytes", where the prefix is a literal elsewhere in the assembly.
    private IEnumerable<string> ComposedNames(MethodBase method)
    {
        var body = BodyOf(method);
        for (var at = 0; at < body.Length; at++)
        {
            if (
                body[at].Operand is not string part
                || part.Count(c => c == '.') < 2
                || part.Contains(' ')
                || CallsAfter(body, at) is not [{ Name: "Concat" or "AppendLiteral" }, ..]
            )
                continue;
            foreach (var other in part[0] == '.' || part[^1] == '.' ? _literals[method.Module] : [])
                yield return part[0] == '.' ? other + part : part + other;
        }
    }

    // The calls that follow a literal in the same expression, without those that only compute further arguments.
    private static MethodBase[] CallsAfter(Instruction[] body, int at) =>
        [
            .. body.Skip(at + 1)
                .SkipWhile(next => next.Code == OpCodes.Ldstr)
                .TakeWhile(next => next.Code != OpCodes.Ldstr && next.Code.Name?.StartsWith("st", StringComparison.Ordinal) != true && next.Code != OpCodes.Ret)
                .Select(next => next.Operand)
                .OfType<MethodBase>()
                .SkipWhile(call => call.IsSpecialName && call.GetParameters().Length == 0),
        ];

    private static bool IsLookup(MethodBase method) =>
        method is MethodInfo { ReturnType.Name: not "Void" }
        && !IsValidation(method)
        && method.GetParameters().Any(parameter => parameter.ParameterType == typeof(string))
        && (IsScanned(method) || method.Name is "TryGetValue" or "GetValueOrDefault" or "get_Item" or "Invoke");

    private Dictionary<(Module, int), MethodBase> FindReachable(IEnumerable<MethodBase> roots, bool followsVirtualCalls)
    {
        var reached = new Dictionary<(Module, int), MethodBase>();
        var pending = new Stack<MethodBase>(roots);
        while (pending.TryPop(out var method))
        {
            if (!IsScanned(method) || reached.ContainsKey(IdOf(method)) || IsValidation(method))
                continue;
            reached[IdOf(method)] = method = method.Module.ResolveMethod(method.MetadataToken)!;
            var next = BodyOf(method)
                .Select(instruction => instruction.Operand)
                .OfType<MethodBase>()
                .Concat(method.GetCustomAttribute<StateMachineAttribute>()?.StateMachineType.GetMethods(Declared) ?? []);
            if (followsVirtualCalls && method.DeclaringType!.TypeInitializer is { } initializer)
                next = next.Append(initializer);
            if (followsVirtualCalls && method.IsConstructor)
                next = next.Concat(method.DeclaringType!.GetMethods(Declared).Where(other => other.IsVirtual && !RecordMembers.Contains(other.Name)));
            foreach (var target in next)
                pending.Push(target);
        }
        return reached;
    }

    private Instruction[] BodyOf(MethodBase method)
    {
        if (_bodies.TryGetValue(IdOf(method), out var known))
            return known;
        var il = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        var (typeArguments, methodArguments) = (method.DeclaringType!.GetGenericArguments(), method.IsGenericMethod ? method.GetGenericArguments() : null);
        List<Instruction> body = [];
        for (var at = 0; at < il.Length; )
        {
            var code = OpCodesByValue[il[at] == 0xFE ? unchecked((short)(0xFE00 | il[at + 1])) : il[at]];
            at += code.Size;
            body.Add(
                new(
                    code,
                    code.OperandType switch
                    {
                        OperandType.InlineString => method.Module.ResolveString(BitConverter.ToInt32(il, at)),
                        OperandType.InlineMethod => method.Module.ResolveMethod(BitConverter.ToInt32(il, at), typeArguments, methodArguments),
                        OperandType.InlineField => method.Module.ResolveField(BitConverter.ToInt32(il, at), typeArguments, methodArguments),
                        _ => null,
                    }
                )
            );
            at += code.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(il, at)),
                _ => 4,
            };
        }
        return _bodies[IdOf(method)] = [.. body];
    }

    private static (Module, int) IdOf(MethodBase method) => (method.Module, method.MetadataToken);

    private static bool IsScanned(MethodBase method) =>
        method.DeclaringType is { IsArray: false } && Assemblies.Contains(Path.GetFileNameWithoutExtension(method.Module.ScopeName));

    private static bool IsValidation(MethodBase method) =>
        OuterTypeOf(method).Name is var type && (Validation.Contains(type) || Validation.Contains($"{type}.{method.Name}"));

    private static Type OuterTypeOf(MethodBase method)
    {
        var type = method.DeclaringType!;
        while (type.DeclaringType is { } outer)
            type = outer;
        return type;
    }

    private readonly record struct Instruction(OpCode Code, object? Operand);
}
