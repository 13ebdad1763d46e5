using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Serialization;
using static Waverless.Runtime.Managed.GenericTypes;

namespace Waverless.Splitting.Pairs;

/// <summary>Binds lines, pairs and groups by reflection. The generator has the same rules.</summary>
internal sealed record StageSignature : ISignatureRules
{
    /// <summary>The combiner, or the name of its method. Null if there is none.</summary>
    public object? Combiner { get; init; }

    public static StageSignature Of(FunctionDeclaration function) =>
        function.Signature as StageSignature ?? new();

    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    [RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
    public FunctionParameter Adapt(FunctionParameter parameter, FunctionManifest function)
    {
        var item = ArgumentOf(parameter.Type, typeof(IEnumerable<>));
        if (item == typeof(string))
        {
            return parameter with
            {
                Type = typeof(ReadOnlyMemory<byte>),
                Read = static async context => await StageBinding.ReadLinesAsync(context),
            };
        }

        if (ArgumentOf(item, typeof(IGrouping<,>)) is null)
        {
            return parameter;
        }

        parameter.Refuse(
            function.Gather is null ? "receives groups, which only a gather function has" : null
        );
        return parameter with
        {
            Type = typeof(Stream),
            Read = (Func<FunctionContext, ValueTask<object?>>)Call(nameof(GroupsReader), item!),
        };
    }

    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    [RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
    public ResponseBinder? FindWriter(Type value, MethodInfo method)
    {
        var items = value
            .GetInterfaces()
            .Prepend(value)
            .Select(one =>
                ArgumentOf(one, typeof(IEnumerable<>))
                ?? ArgumentOf(one, typeof(IAsyncEnumerable<>))
            )
            .ToList();
        if (items.Find(IsPair) is { } pair)
        {
            return (ResponseBinder)Call(nameof(PairsWriter), pair, Combiner, method);
        }

        return Combiner is null && items.Contains(typeof(string))
            ? StageBinding.AnswerLinesAsync
            : null;

        static bool IsPair(Type? item) =>
            (ArgumentOf(item, typeof(KeyValuePair<,>)) ?? ArgumentOf(item, typeof(ValueTuple<,>)))
                is not null;
    }

    public string? FindError(FunctionDeclaration function, IEnumerable<FunctionManifest> app)
    {
        if (Combiner is not null && !(function.HasOwnWriter && function.Manifest.IsStage))
        {
            return $"'{function.Address}' has a combiner, which needs a split or gather function that "
                + "returns pairs. Return pairs, or remove the combiner.";
        }

        return
            function.JsonResult is { } type
            && StageRules.ReceiverOf(app, function.Address.Function) is { } next
            ? $"'{function.Address}' returns {TypeText.Of(type)}, which '{next.Name}' would receive as one "
                + "JSON text without keys. Return a dictionary, a sequence of (key, value) tuples, or lines."
            : null;
    }

    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    [RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
    private static Func<FunctionContext, ValueTask<object?>> GroupsReader<TKey, TValue>()
    {
        var key = ContractOf<TKey>();
        var value = ContractOf<TValue>();
        _ = PairFields.OfKey(key);
        return async context => await StageBinding.ReadGroupsAsync(context, key, value);
    }

    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    [RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
    private static ResponseBinder PairsWriter<TKey, TValue>(object? combiner, MethodInfo method)
        where TKey : notnull
    {
        var key = ContractOf<TKey>();
        var value = ContractOf<TValue>();
        _ = PairFields.OfKey(key);
        var combine = combiner is string name
            ? FindCombiner<TValue>(name, method.DeclaringType)
            : combiner as Func<TValue, TValue, TValue>;
        var type = TypeText.Of(typeof(TValue));
        return combine is null && combiner is not null
            ? throw new SignatureException(
                $"Its combiner does not fit its values; expected 'static {type} "
                    + $"{combiner as string ?? "Combine"}({type} a, {type} b)'."
            )
            : (context, pairs) =>
                StageBinding.AnswerPairsAsync(context, pairs, key, value, combine);
    }

    // The class of a lambda is nested in the class of its source code.
    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    private static Func<T, T, T>? FindCombiner<T>(string name, Type? owner)
    {
        const BindingFlags Static =
            BindingFlags.Static
            | BindingFlags.Public
            | BindingFlags.NonPublic
            | BindingFlags.ExactBinding;
        return owner?.GetMethod(name, Static, [typeof(T), typeof(T)]) switch
        {
            { } found when found.ReturnType == typeof(T) => found.CreateDelegate<Func<T, T, T>>(),
            _ => owner is null ? null : FindCombiner<T>(name, owner.DeclaringType),
        };
    }

    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    [RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
    private static JsonTypeInfo<T>? ContractOf<T>() =>
        PairFields.IsPlain(typeof(T)) ? null : WebJson.TypeOf<T>();

    /// <summary>Calls a method with the types of the key and the value of a pair or group.</summary>
    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    [RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
    private static object Call(string method, Type pair, params object?[] arguments) =>
        typeof(StageSignature)
            .GetMethod(method, BindingFlags.Static | BindingFlags.NonPublic)!
            .MakeGenericMethod(pair.GenericTypeArguments)
            .Invoke(null, BindingFlags.DoNotWrapExceptions, null, arguments, null)!;
}
