using Waverless.History;

namespace Waverless.Invocations;

/// <summary>
/// Holds the values of the sensitive fields in an invocation's input, and masks these values in
/// strings that the function has written.
/// </summary>
internal sealed class InvocationSecrets
{
    /// <summary>
    /// Minimum length in characters of a value that is masked. Shorter values would match unrelated text.
    /// </summary>
    private const int LengthMin = 4;

    private readonly List<string> _values;

    public InvocationSecrets(IEnumerable<string> values) =>
        _values = [
            .. values
                .Where(static value => value.Length >= LengthMin)
                .Distinct(StringComparer.Ordinal)
                .OrderByDescending(static value => value.Length),
        ];

    /// <summary>
    /// Returns the sensitive values of an invocation. Null if its function has no sensitive fields.
    /// </summary>
    public static InvocationSecrets? Of(Invocation call)
    {
        if (
            call.App?.Functions.GetValueOrDefault(call.Address.Function)?.Sensitive
            is not { } fields
        )
        {
            return null;
        }

        var found = new List<string>();
        var payload = RequestInput.PayloadOf(call);
        fields.Apply(payload.Bytes, payload.ContentType, found);
        if (RecordedTarget.Of(call, isFull: true)?.Split('?', 2) is [_, var query])
        {
            QueryMask.Apply(fields, query, found);
        }

        return new InvocationSecrets(found);
    }

    /// <summary>Masks the sensitive values in a string.</summary>
    public string Mask(string text) =>
        _values.Aggregate(
            text,
            static (text, value) =>
                text.Replace(value, SensitiveFields.Mask, StringComparison.Ordinal)
        );

    /// <summary>
    /// Returns an exception that is safe to log: its text is that of the given exception, with the
    /// sensitive values masked.
    /// </summary>
    public Exception Mask(Exception exception)
    {
        var text = exception.ToString();
        var masked = Mask(text);
        return masked == text ? exception : new MaskedException(masked);
    }

    /// <summary>
    /// Replaces an exception in the log. Contains that exception's text without sensitive values.
    /// </summary>
    private sealed class MaskedException(string text) : Exception(text)
    {
        public override string ToString() => Message;
    }
}
