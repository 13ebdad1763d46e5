using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.History;
using Waverless.Runtime;
using Waverless.Scripts.Operations;

namespace Waverless.Scripts.Grants;

/// <summary>Masks the sensitive arguments and results of grants in logs, errors and the history.</summary>
internal readonly struct GrantSecrets(OperationContext context)
{
    public void AddArgument(GrantParameter parameter, object? value, JsonElement json) =>
        Add(
            parameter.Name,
            parameter.IsSensitive
                ? [FunctionManifest.WholeResponse]
                : SensitiveValues.SensitiveNamesOf(value, parameter.Contract),
            JsonMarshal.GetRawUtf8Value(json)
        );

    public void AddResult(
        string grant,
        object? value,
        JsonTypeInfo type,
        ReadOnlySpan<byte> json
    ) => Add(grant, SensitiveValues.SensitiveNamesOf(value, type), json);

    private void Add(string name, ImmutableArray<string> marked, ReadOnlySpan<byte> json)
    {
        var call = context.Call;
        var function = call.App?.Functions.GetValueOrDefault(call.Address.Function);

        // A value that is sensitive as a whole must not hide all responses of the script.
        function?.AddSensitive(
            marked.Contains(FunctionManifest.WholeResponse)
                ? marked.Replace(FunctionManifest.WholeResponse, name)
                : marked
        );
        if (function?.Sensitive is not { } fields)
        {
            return;
        }

        var found = new List<string>();
        if (fields.Contains(name))
        {
            JsonMask.CollectAll(json, found);
        }
        else
        {
            JsonMask.Apply(fields, new(json.ToArray()), found, int.MaxValue);
        }

        // The values stay in memory until the invocation ends.
        context.Reserve(found.Sum(value => (long)value.Length * sizeof(char)));
        InvocationSecrets.Add(call, found);
    }
}
