using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Serialization;
using Waverless.Wasm.Platform;

namespace Waverless.Scripts.Grants;

/// <summary>Reads and validates the arguments that a script passes to a grant.</summary>
internal static class GrantArguments
{
    /// <summary>Bounds the objects that the host creates, which can be far larger than their JSON.</summary>
    internal const int BytesMax = 4 << 20;

    /// <summary>Returns the delegate's arguments, with gaps for those that the host supplies.</summary>
    public static object?[] Read(
        BoundGrant grant,
        byte[] json,
        FunctionContext context,
        GrantSecrets secrets
    )
    {
        var (given, parameters) = (Split(grant, json), grant.Parameters);
        var values = new object?[parameters.Count + grant.Injected.Count];
        if (given.Count > parameters.Count && parameters is not [.., { IsRest: true }])
        {
            throw PlatformException.InvalidArgument(
                $"The grant '{grant.Name}' got {given.Count} arguments; expected at most {parameters.Count} "
                    + $"({string.Join(", ", parameters.Select(parameter => parameter.Name))})."
            );
        }

        foreach (var (index, parameter) in parameters.Index())
        {
            var argument = parameter.IsRest
                ? JsonElement.Parse(
                    $"[{string.Join(',', given.Skip(index).Select(one => one?.GetRawText() ?? "null"))}]"
                )
                : given.ElementAtOrDefault(index);
            var value =
                argument is { } present
                    ? Deserialize(
                        grant,
                        parameter,
                        present,
                        json.AsSpan().EndsWith(ScriptMarks.Computed)
                    )
                : parameter.IsOptional ? parameter.Default
                : throw Invalid(grant, parameter, "it is missing.");
            if (argument is { } passed)
            {
                secrets.AddArgument(parameter, value, passed);
            }

            Validate(grant, parameter, value, context);
            values[parameter.Position] = value;
        }

        return values;
    }

    private static List<JsonElement?> Split(BoundGrant grant, byte[] json)
    {
        if (json.Length > BytesMax)
        {
            throw PlatformException.TooLarge(
                $"The arguments of the grant '{grant.Name}' have more than {BytesMax} bytes."
            );
        }

        try
        {
            var root = JsonElement.Parse(json is [] ? "[]"u8 : json);
            if (root.ValueKind == JsonValueKind.Array)
            {
                return [.. root.EnumerateArray()];
            }

            var given = new List<JsonElement?>();
            foreach (var member in root.EnumerateObject())
            {
                var position = ushort.Parse(member.Name, CultureInfo.InvariantCulture);
                given.AddRange(new JsonElement?[position - given.Count]);
                given.Add(member.Value);
            }

            return given;
        }
        catch (Exception invalid)
            when (invalid
                    is JsonException
                        or InvalidOperationException
                        or FormatException
                        or OverflowException
            )
        {
            throw PlatformException.InvalidArgument(
                $"The arguments of the grant '{grant.Name}' must be a JSON array of at most 64 levels."
            );
        }
    }

    private static object? Deserialize(
        BoundGrant grant,
        GrantParameter parameter,
        JsonElement json,
        bool isComputed
    )
    {
        try
        {
            return ShapeRules.FindError(parameter.Shape, json) is { } error
                    ? throw Invalid(grant, parameter, parameter.Name + error)
                : isComputed
                    ? JsonSerializer.Deserialize(
                        ScriptValues.FromScript(
                            JsonMarshal.GetRawUtf8Value(json),
                            parameter.Contract,
                            out _
                        ),
                        parameter.Contract
                    )
                : json.Deserialize(parameter.Contract);
        }
        catch (JsonException failure)
        {
            throw Invalid(
                grant,
                parameter,
                PayloadJson.Describe(failure, parameter.Contract).Split(" Path: ")[0]
            );
        }
        catch (Exception failure)
            when (failure
                    is ArgumentException
                        or FormatException
                        or InvalidOperationException
                        or OverflowException
            )
        {
            // A constructor or converter of the host has rejected the value.
            throw Invalid(
                grant,
                parameter,
                $"expected a valid {TypeText.Of(parameter.Contract.Type)}."
            );
        }
    }

    private static void Validate(
        BoundGrant grant,
        GrantParameter parameter,
        object? value,
        FunctionContext context
    )
    {
        try
        {
            if (parameter.Rules.Length > 0)
            {
                InputRules.Check(context, value ?? context, parameter.Name, value, parameter.Rules);
            }

            InputValidation.CheckJson(context, value, parameter.Contract);
            InputValidation.ThrowIfInvalid(context);
        }
        catch (InvocationRefusedException refused) when (refused.Invalid is not null)
        {
            throw Invalid(
                grant,
                parameter,
                string.Join(
                    " ",
                    context.FieldErrors.Take(InputRules.FieldsMax).Select(error => error.Value)
                )
            );
        }
        finally
        {
            context.FieldErrors.Clear();
        }
    }

    private static PlatformException Invalid(
        BoundGrant grant,
        GrantParameter parameter,
        string reason
    ) =>
        PlatformException.InvalidArgument(
            $"The argument '{parameter.Name}' of the grant '{grant.Name}' is not valid: {reason}"
        );
}
