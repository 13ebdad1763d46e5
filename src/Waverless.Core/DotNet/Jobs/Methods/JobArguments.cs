using System.Buffers;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Serialization;

namespace Waverless.Jobs.Methods;

/// <summary>The stored arguments of a running job. Used by generated code.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class JobArguments
{
    // The contract of each argument limits its own depth.
    private static readonly JsonDocumentOptions AnyDepth = new() { MaxDepth = int.MaxValue };

    private static JsonSerializerOptions? _reflected;

    private readonly FunctionContext _context;
    private readonly Dictionary<string, JsonElement> _values = [];

    private JobArguments(FunctionContext context) => _context = context;

    /// <summary>Returns the JSON metadata of a parameter whose job has no JSON context.</summary>
    /// <remarks>Enums are stored by name, so that a new member does not change a waiting job.</remarks>
    /// <typeparam name="T">Type of the parameter.</typeparam>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static JsonTypeInfo<T> TypeOf<T>()
    {
        if (_reflected is null)
        {
            var options = new JsonSerializerOptions(WebJson.Options);
            options.Converters.Add(new JsonStringEnumConverter());
            options.MakeReadOnly();
            _reflected = options;
        }

        return (JsonTypeInfo<T>)_reflected.GetTypeInfo(typeof(T));
    }

    /// <summary>Reads the payload of a job.</summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="names">Names of the parameters that take arguments.</param>
    /// <exception cref="InvocationRefusedException">The payload does not match the parameters.</exception>
    public static async ValueTask<JobArguments> ReadAsync(
        FunctionContext context,
        params string[] names
    )
    {
        var arguments = new JobArguments(context);
        var payload = await context.ReadBytesAsync();
        if (payload.IsEmpty || (names is [] && !IsObject(payload)))
        {
            SentArguments.DemandNoValue(context.Call, payload);
            return arguments;
        }

        try
        {
            using var document = JsonDocument.Parse(payload, AnyDepth);
            arguments.Add(document.RootElement.Clone(), names);
            return arguments;
        }
        catch (JsonException failure)
        {
            throw arguments.Invalid($"expected a JSON object of arguments. {failure.Message}");
        }
    }

    /// <summary>Returns the argument of a required parameter.</summary>
    /// <typeparam name="T">Type of the parameter.</typeparam>
    /// <param name="name">Name of the parameter.</param>
    /// <param name="type">JSON metadata of the type.</param>
    /// <exception cref="InvocationRefusedException">The argument is missing or invalid.</exception>
    public T Read<T>(string name, JsonTypeInfo<T> type)
    {
        if (!_values.TryGetValue(name, out var value))
        {
            throw Invalid($"it has no argument '{name}'. Give a new parameter a default value.");
        }

        try
        {
            var argument = JsonCodec.Read(JsonMarshal.GetRawUtf8Value(value), type)!;
            DemandMatch(value, type);
            DemandAllMembers(JsonMarshal.GetRawUtf8Value(value), type);
            return argument;
        }
        catch (MisfitException misfit)
        {
            throw InvocationRefusedException.OfMisfit(
                $"The job of '{_context.Address}' cannot read its argument '{name}'. {misfit.Message}"
            );
        }
        catch (Exception failure)
            when (failure is JsonException || JsonCodec.IsUnsupported(failure))
        {
            throw Invalid(
                $"its argument '{name}' is not a valid {TypeText.Of(typeof(T))}. {failure.Message}"
            );
        }
    }

    /// <summary>Returns the argument of a <see cref="Stream"/> parameter, which can seek.</summary>
    /// <param name="name">Name of the parameter.</param>
    /// <exception cref="InvocationRefusedException">The job has no stream.</exception>
    public Stream OpenStream(string name) =>
        _context.Call is { StoredInput: { } blob, Event.Stored.IsAttachment: true }
            ? new BlobStream(blob, leavesOpen: true)
            : throw Invalid(
                $"it has no stream for '{name}'. Enqueue a call of its generated class."
            );

    /// <summary>Returns whether the job has an argument.</summary>
    /// <param name="name">Name of the parameter.</param>
    public bool Contains(string name) => _values.ContainsKey(name);

    private static bool IsObject(ReadOnlySequence<byte> payload) =>
        payload.FirstSpan is [(byte)'{', ..] && JsonSyntax.IsValid(payload.ToArray(), int.MaxValue);

    /// <summary>Refuses an object whose members were all renamed, even if they are optional.</summary>
    private static void DemandMatch(JsonElement value, JsonTypeInfo type)
    {
        if (
            value.ValueKind is JsonValueKind.Object or JsonValueKind.Array
            && UnmatchedObject.Find(value, null, JsonCodec.Of(type).Contract) is { } found
            && !found.Type.Properties.Any(member => found.Sent.Contains(member.Name))
        )
        {
            throw new MisfitException(
                $"It contains an object with the members {string.Join(", ", found.Sent)}, but "
                    + $"{TypeText.Of(found.Type.Type)} has none of them. Declare them with [FormerMember]."
            );
        }
    }

    /// <summary>Refuses a member that would not arrive, like an argument without a parameter.</summary>
    private void DemandAllMembers(ReadOnlySpan<byte> json, JsonTypeInfo type)
    {
        if (
            SkippedMember.Find(json, JsonCodec.Of(type).ShapeFor(json)) is { } skipped
            && SentArguments.AreChosen(_context.Call)
        )
        {
            throw new MisfitException(
                $"It has a value for '{skipped.Name}', but {TypeText.Of(skipped.Owner)} has no such "
                    + "member. Add the member, or declare it as renamed or retired with [FormerMember]."
            );
        }
    }

    private void Add(JsonElement all, string[] names)
    {
        if (all.ValueKind != JsonValueKind.Object)
        {
            throw Invalid($"expected a JSON object with the arguments {string.Join(", ", names)}.");
        }

        foreach (var member in all.EnumerateObject())
        {
            _values[member.Name] = member.Value;
        }

        if (_values.Count != names.Length || !Array.TrueForAll(names, Contains))
        {
            MatchNames(all, names);
        }
    }

    private void MatchNames(JsonElement all, string[] names)
    {
        var former = _context.Inputs?.Former ?? [];
        foreach (var name in names)
        {
            if (
                SentArguments.FindFormer(all, former, name) is
                { ValueKind: not JsonValueKind.Undefined } value
            )
            {
                _values.TryAdd(name, value);
            }
        }

        var lacking = Array.Find(names, name => !Contains(name));
        var unknown = _values.Keys.FirstOrDefault(name =>
            !names.Contains(name) && FormerMember.Find(former, name) is null
        );
        if (unknown is not null && (lacking is not null || SentArguments.AreChosen(_context.Call)))
        {
            throw SentArguments.Refuse(_context.Call, unknown, lacking);
        }
    }

    private InvocationRefusedException Invalid(string reason) =>
        new(InvocationStatus.BadPayload, $"The job of '{_context.Address}' cannot run: {reason}");
}
