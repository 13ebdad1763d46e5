using System.Buffers;
using Waverless.Apps;
using Waverless.Events;
using Waverless.History;

namespace Waverless.Hosting.Views;

/// <summary>Masks the sensitive fields in the payload of a dead letter.</summary>
internal static class DeadLetterMask
{
    public static DeadLetter Apply(CatalogSnapshot catalog, DeadLetter letter)
    {
        if (
            catalog.Apps.TryGetValue(letter.Function.App, out var app)
            && app.Traits.Secrets?.Apply(new ReadOnlySequence<byte>(letter.Record.Body))
                is { } masked
        )
        {
            letter = letter with { Record = letter.Record with { Payload = masked } };
        }

        var record = letter.Record;
        var own = SensitiveFields.Union(
            SensitiveFields.Of(catalog, letter.Function),
            SensitiveNote.Read(record.StackTrace)
        );
        if (SensitiveInput.FieldsOf(own, record, catalog) is not { } fields)
        {
            return letter;
        }

        // The headers, the user and the query string of a stored request are omitted.
        var payload = fields.Apply(new(record.Body), null, [], int.MaxValue);
        return letter with { Record = record with { Payload = payload.Shown } };
    }
}
