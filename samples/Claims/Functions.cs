using Waverless.Apps;
using Waverless.Functions;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Claims;

/// <summary>The HTTP API for customers and reviewers.</summary>
[Functions("claims", Json = typeof(ClaimsJson))]
internal static class ClaimFunctions
{
    /// <summary>Handles POST /claims/submit. A second claim with the same id has no effect.</summary>
    [HttpTrigger(HttpVerb.Post), Sends("approve")]
    public static async Task<string> SubmitAsync(Claim claim, FunctionContext context) =>
        await context.StartWorkflowAsync(
            ClaimWorkflow.Address,
            claim,
            new WorkflowOptions { Id = claim.Id }
        );

    /// <summary>Handles POST /claims/7/decision.</summary>
    [HttpTrigger("{id}/decision", HttpVerb.Post), Sends("approve")]
    public static async Task DecideAsync(string id, Decision decision, FunctionContext context) =>
        await context.RaiseWorkflowEventAsync(ClaimWorkflow.Address, id, "decision", decision);
}

/// <summary>Puts the mails about each claim into an outbox.</summary>
[Functions("mail", Json = typeof(ClaimsJson))]
internal static class MailFunctions
{
    [QueueTrigger, Reads("outbox_{}"), Writes("outbox_{}")]
    public static Task AskAsync(Claim claim, FunctionContext context) =>
        context.AppendLineAsync($"outbox_{claim.Id}", "please review");

    [QueueTrigger, Reads("outbox_{}"), Writes("outbox_{}")]
    public static Task RefuseAsync(Claim claim, FunctionContext context) =>
        context.AppendLineAsync($"outbox_{claim.Id}", "refused");

    [QueueTrigger, Reads("outbox_{}"), Writes("outbox_{}")]
    public static Task PaidAsync(Claim claim, FunctionContext context) =>
        context.AppendLineAsync($"outbox_{claim.Id}", "paid");

    /// <summary>Handles GET /mail/outbox/7.</summary>
    [HttpTrigger("outbox/{claim}", HttpVerb.Get), Reads("outbox_{}")]
    public static async Task<string> OutboxAsync(string claim, FunctionContext context) =>
        await context.GetTextAsync($"outbox_{claim}") ?? "";
}

/// <summary>Keeps the accounts.</summary>
[Functions("ledger", Json = typeof(ClaimsJson))]
internal static class LedgerFunctions
{
    [QueueTrigger, Reads("entries_{}"), Writes("entries_{}")]
    public static Task ReserveAsync(Claim claim, FunctionContext context) =>
        context.AppendLineAsync($"entries_{claim.Id}", $"reserved {claim.Amount}");

    [QueueTrigger, Reads("entries_{}"), Writes("entries_{}")]
    public static Task ReleaseAsync(Claim claim, FunctionContext context) =>
        context.AppendLineAsync($"entries_{claim.Id}", $"released {claim.Amount}");

    [QueueTrigger, Reads("entries_{}"), Writes("entries_{}")]
    public static Task BookAsync(Payment payment, FunctionContext context) =>
        context.AppendLineAsync($"entries_{payment.Claim}", $"booked {payment.Amount}");

    /// <summary>Handles GET /ledger/entries/7.</summary>
    [HttpTrigger("entries/{claim}", HttpVerb.Get), Reads("entries_{}")]
    public static async Task<string> EntriesAsync(string claim, FunctionContext context) =>
        await context.GetTextAsync($"entries_{claim}") ?? "";
}

[Functions("bank", Json = typeof(ClaimsJson))]
internal sealed class BankFunctions(Bank bank)
{
    [QueueTrigger]
    public Task RefundAsync(Payment payment, CancellationToken ct) => bank.RefundAsync(payment, ct);
}

internal static class Lines
{
    /// <summary>
    /// Appends a line to a value. This needs no check for duplicates, because a function's writes are
    /// committed together with its response to the workflow.
    /// </summary>
    public static async Task AppendLineAsync(
        this FunctionContext context,
        string key,
        string line
    ) => await context.SetTextAsync(key, $"{await context.GetTextAsync(key)}{line}\n");
}
