using System.Reflection;
using System.Reflection.Emit;

namespace Waverless.Tidy;

/// <summary>Finds the types that compiled types use in their signatures and their code.</summary>
internal static class TypeGraph
{
    private const BindingFlags Declared =
        BindingFlags.DeclaredOnly
        | BindingFlags.Instance
        | BindingFlags.Static
        | BindingFlags.Public
        | BindingFlags.NonPublic;

    private static readonly Dictionary<short, OperandType> Operands = typeof(OpCodes)
        .GetFields()
        .Select(field => (OpCode)field.GetValue(null)!)
        .ToDictionary(code => code.Value, code => code.OperandType);

    /// <summary>Returns the uses within an assembly. A nested type counts as its outermost type.</summary>
    public static Dictionary<Type, HashSet<Type>> Of(Assembly assembly) =>
        assembly
            .GetTypes()
            .GroupBy(Outermost)
            .ToDictionary(
                types => types.Key,
                types =>
                    types
                        .SelectMany(UsesOf)
                        .Distinct()
                        .SelectMany(PartsOf)
                        .Where(type => type.Assembly == assembly)
                        .Select(Outermost)
                        .ToHashSet()
            );

    /// <summary>Returns the strongly connected components, with Tarjan's algorithm.</summary>
    public static List<List<Type>> CyclesOf(Dictionary<Type, HashSet<Type>> uses)
    {
        var (cycles, open) = (new List<List<Type>>(), new List<Type>());
        var places = new Dictionary<Type, int>();
        foreach (var type in uses.Keys)
        {
            Visit(type);
        }

        return cycles;

        // Returns the first place in the list of open types that the type reaches.
        int Visit(Type type)
        {
            if (places.TryGetValue(type, out var place))
            {
                return place;
            }

            places[type] = place = open.Count;
            open.Add(type);
            var first = uses[type].Select(Visit).Append(place).Min();
            if (first == place)
            {
                cycles.Add(open[place..]);
                cycles[^1].ForEach(closed => places[closed] = int.MaxValue);
                open.RemoveRange(place, open.Count - place);
            }

            return first;
        }
    }

    private static Type Outermost(Type type) =>
        type.DeclaringType is { } outer ? Outermost(outer) : type;

    private static IEnumerable<Type> PartsOf(Type? type) =>
        type switch
        {
            null or { IsGenericParameter: true } or { IsFunctionPointer: true } => [],
            { HasElementType: true } => PartsOf(type.GetElementType()),
            { IsConstructedGenericType: true } => type
                .GenericTypeArguments.SelectMany(PartsOf)
                .Append(type.GetGenericTypeDefinition()),
            _ => [type],
        };

    private static IEnumerable<Type?> UsesOf(Type type)
    {
        var members = type.GetMembers(Declared);
        return members
            .Concat(members.OfType<MethodBase>().SelectMany(UsedBy))
            .SelectMany(TypesOf)
            .Concat(type.GetInterfaces())
            .Append(type.BaseType);
    }

    private static IEnumerable<Type?> TypesOf(MemberInfo member) =>
        member switch
        {
            Type type => [type],
            FieldInfo field => [field.DeclaringType, field.FieldType],
            MethodBase method =>
            [
                method.DeclaringType,
                (method as MethodInfo)?.ReturnType,
                .. method.GetParameters().Select(parameter => parameter.ParameterType),
                .. method.IsGenericMethod ? method.GetGenericArguments() : [],
            ],
            _ => [],
        };

    private static IEnumerable<MemberInfo> UsedBy(MethodBase method)
    {
        var code = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        for (var at = 0; at < code.Length; )
        {
            var first = code[at++];
            var operand = Operands[first == 0xFE ? (short)(code[at++] - 0x200) : first];
            if (
                operand
                is OperandType.InlineField
                    or OperandType.InlineMethod
                    or OperandType.InlineTok
                    or OperandType.InlineType
            )
            {
                yield return method.Module.ResolveMember(
                    BitConverter.ToInt32(code, at),
                    method.DeclaringType!.GetGenericArguments(),
                    method.IsGenericMethod ? method.GetGenericArguments() : null
                )!;
            }

            at += operand switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget
                or OperandType.ShortInlineI
                or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(code, at)),
                _ => 4,
            };
        }
    }
}
