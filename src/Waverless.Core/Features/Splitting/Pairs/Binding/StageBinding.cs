using System.Buffers;
using System.ComponentModel;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Splitting.Pairs;

namespace Waverless.Splitting;

/// <summary>Binds the lines and pairs of functions that split or gather. For generated code.</summary>
/// <remarks>A contract is null for a string, number, date, time, <see cref="Guid"/> or enum.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class StageBinding
{
    /// <summary>Declares that the function takes groups.</summary>
    /// <typeparam name="TKey">Type of the keys.</typeparam>
    /// <param name="function">The function.</param>
    /// <param name="key">Contract of the keys.</param>
    /// <exception cref="ArgumentException">The type cannot be a key.</exception>
    public static FunctionBuilder DeclareGroups<TKey>(
        FunctionBuilder function,
        JsonTypeInfo<TKey>? key
    )
    {
        ArgumentNullException.ThrowIfNull(function);
        try
        {
            _ = PairFields.OfKey(key);
            return function;
        }
        catch (SignatureException refused)
        {
            throw new ManifestEditor(function.Declared.Address, function.Declared.Manifest).Invalid(
                refused.Message
            );
        }
    }

    /// <summary>Declares that the function returns pairs.</summary>
    /// <inheritdoc cref="DeclareGroups"/>
    public static FunctionBuilder DeclarePairs<TKey>(
        FunctionBuilder function,
        JsonTypeInfo<TKey>? key
    )
    {
        DeclareGroups(function, key).Change(declared => declared with { HasOwnWriter = true });
        return function;
    }

    /// <summary>Declares that the function returns one JSON value.</summary>
    /// <param name="function">The function.</param>
    /// <param name="type">Type of the value.</param>
    public static FunctionBuilder DeclareJson(FunctionBuilder function, Type type)
    {
        ArgumentNullException.ThrowIfNull(function);
        function.Change(declared => declared with { JsonResult = type });
        return function;
    }

    /// <summary>Returns the records of the part, or the lines of the share.</summary>
    /// <param name="context">Context of the invocation.</param>
    public static async ValueTask<IEnumerable<string>> ReadLinesAsync(FunctionContext context)
    {
        var bytes = await context.ReadBytesAsync();
        var text = bytes.IsSingleSegment ? bytes.First : bytes.ToArray();
        var scope = PairScope.Of(context);
        return scope.Part is { Format: InputFormat.Csv } csv
            ? RecordLines.OfCsv(text, csv.Separator, scope.Ended)
            : RecordLines.Of(text, context.Call.Function.Split, scope.Ended);
    }

    /// <summary>Reads the share, and returns each key with its values.</summary>
    /// <typeparam name="TKey">Type of the keys.</typeparam>
    /// <typeparam name="TValue">Type of the values.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="key">Contract of the keys.</param>
    /// <param name="value">Contract of the values.</param>
    public static async ValueTask<IEnumerable<IGrouping<TKey, TValue>>> ReadGroupsAsync<
        TKey,
        TValue
    >(FunctionContext context, JsonTypeInfo<TKey>? key, JsonTypeInfo<TValue>? value)
    {
        await using var lines = context.OpenPayload();
        var scope = PairScope.Of(context);
        var share = await GroupedShare.ReadAsync(
            lines,
            scope.Scratch,
            GroupedShare.MemoryBytesMax,
            context.NodeToken
        );
        _ = scope.Ended.Register(share.Dispose);
        return new TypedGroups<TKey, TValue>(
            share,
            PairFields.OfKey(key),
            PairFields.OfValue(value),
            isSensitive: !context.Call.Function.Sensitive.IsEmpty
        );
    }

    /// <summary>Responds with a line for each string.</summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="lines">A synchronous or asynchronous sequence of strings.</param>
    public static async ValueTask<InvocationResult> AnswerLinesAsync(
        FunctionContext context,
        object? lines
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        PairScope.Find(context)?.ThrowIfOfEarlierRelease();
        using var response = new LineResponse(context);
        return await response.WriteAsync<string?>(lines, response.Add, response.SendAsync);
    }

    /// <summary>Responds with a line for each pair.</summary>
    /// <typeparam name="TKey">Type of the keys.</typeparam>
    /// <typeparam name="TValue">Type of the values.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="pairs">A synchronous or asynchronous sequence of key-value pairs or tuples.</param>
    /// <param name="key">Contract of the keys.</param>
    /// <param name="value">Contract of the values.</param>
    /// <param name="combine">Combines two values of a key. Null for none.</param>
    public static async ValueTask<InvocationResult> AnswerPairsAsync<TKey, TValue>(
        FunctionContext context,
        object? pairs,
        JsonTypeInfo<TKey>? key,
        JsonTypeInfo<TValue>? value,
        Func<TValue, TValue, TValue>? combine
    )
        where TKey : notnull
    {
        ArgumentNullException.ThrowIfNull(context);
        PairScope.Find(context)?.ThrowIfOfEarlierRelease();
        if (
            ReturnedDictionaries.HasOwnComparer<TKey, TValue>(pairs)
            && StageRules.ReceiverOf(context.Call.App!.Manifest.Functions, context.Address.Function)
                is not null
        )
        {
            throw PairLine.Refuse(
                $"'{context.Address}' returned a dictionary with a comparer, which would not apply to the "
                    + "keys of other parts. Remove the comparer, and normalize the keys, for example with "
                    + "ToLowerInvariant()."
            );
        }

        var keys = PairFields.OfKey(key);
        pairs = ReturnedDictionaries.InStableOrder<TKey, TValue>(pairs, keys);
        using var response = new LineResponse(context);
        using var writer = new PairWriter<TKey, TValue>(
            response,
            keys,
            PairFields.OfValue(value),
            combine
        );
        return pairs is IEnumerable<(TKey, TValue)> or IAsyncEnumerable<(TKey, TValue)>
            ? await response.WriteAsync<(TKey, TValue)>(pairs, writer.AddTuple, writer.SendAsync)
            : await response.WriteAsync<KeyValuePair<TKey, TValue>>(
                pairs,
                writer.AddEntry,
                writer.SendAsync
            );
    }
}
