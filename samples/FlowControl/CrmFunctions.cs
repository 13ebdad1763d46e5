using System.Net;
using Waverless.Flow;
using Waverless.Functions;
using Waverless.Runtime;

namespace FlowControl;

/// <summary>The background work of a contact database that several tenants share.</summary>
[Functions("crm")]
internal sealed class CrmFunctions(MailService mail, Journal journal)
{
    /// <summary>Checks and stores one contact. The tenants share the four slots.</summary>
    [QueueTrigger, Function(Concurrency = 4), Writes("contact_{}")]
    public async Task ImportAsync(string contact, FunctionContext context, CancellationToken ct)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(20), ct);
        await context.SetTextAsync($"contact_{context.FairnessKey}-{contact}", "checked");
        journal.Add($"imported {context.FairnessKey}");
    }

    /// <summary>Sends one mail through a service that accepts only a few requests per second.</summary>
    [QueueTrigger, Limit("mail-api")]
    public async Task SendAsync(string text, CancellationToken ct)
    {
        using var response = await mail.Client.PostAsJsonAsync("send", text, ct);
        if (response.StatusCode == HttpStatusCode.TooManyRequests)
        {
            throw new RetryLaterException(response.Headers.RetryAfter);
        }

        response.EnsureSuccessStatusCode();
    }

    /// <summary>Updates the search index after a note was edited.</summary>
    [QueueTrigger]
    public void Index(string note) => journal.Add($"indexed {note}");
}
