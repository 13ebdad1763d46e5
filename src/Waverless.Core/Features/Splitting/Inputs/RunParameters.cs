using System.Collections.Specialized;
using Waverless.Invocations;
using static System.FormattableString;

namespace Waverless.Splitting;

/// <summary>Encodes what the functions of a run receive besides their input, as a query string.</summary>
internal static class RunParameters
{
    /// <summary>Length of a run's encoded parameters. A run with more is refused.</summary>
    public const int LengthMax = 8 << 10;

    /// <summary>Returns whether the node sets the parameter with this name.</summary>
    public static bool IsReserved(string name) =>
        name.ToUpperInvariant() is "RUN" or "SOURCE" or "OFFSET";

    /// <summary>Returns the parameters of a run in their stored form. Null if there are none.</summary>
    /// <exception cref="InvocationRefusedException">A name is reserved, or the text is too long.</exception>
    public static string? Encode(IEnumerable<KeyValuePair<string, string>> parameters)
    {
        var pairs = new List<string>();
        foreach (var (name, value) in parameters)
        {
            if (name is "" || IsReserved(name))
            {
                throw new InvocationRefusedException(
                    InvocationStatus.BadPayload,
                    $"A run cannot have the parameter '{name}', because the node sets 'run', 'source' "
                        + "and 'offset'. Use another name."
                );
            }

            pairs.Add($"{Uri.EscapeDataString(name)}={Uri.EscapeDataString(value)}");
        }

        return string.Join('&', pairs) switch
        {
            "" => null,
            { Length: <= LengthMax } text => text,
            _ => throw new InvocationRefusedException(
                InvocationStatus.BadPayload,
                $"The encoded parameters exceed {LengthMax} bytes. Store them in a key, and pass its name."
            ),
        };
    }

    /// <summary>Returns the parameters in the query of an upload, in their stored form.</summary>
    /// <exception cref="InvocationRefusedException">A name is reserved, or the text is too long.</exception>
    public static string? Encode(NameValueCollection query) =>
        Encode(
            from key in query.AllKeys
            where key?.ToUpperInvariant() is not ("RUN" or "WAIT")
            from value in query.GetValues(key)!
            where key is not null || value is not ""
            // The parser returns a name without a value as a value without a name.
            select key is null ? KeyValuePair.Create(value, "") : KeyValuePair.Create(key, value)
        );

    /// <summary>Returns the query string that the function of a task receives.</summary>
    public static string QueryOf(StageTask task)
    {
        var query = $"run={task.Run.Name}";
        if (task.Part is { } part)
        {
            query += Invariant($"&source={Uri.EscapeDataString(part.Source)}&offset={part.Offset}");
        }

        return task.Parameters is null ? query : $"{query}&{task.Parameters}";
    }
}
