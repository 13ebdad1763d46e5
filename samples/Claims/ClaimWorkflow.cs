using Waverless.Workflows;

namespace Claims;

/// <summary>Takes a claim from its submission to its payment.</summary>
/// <param name="bank">Client of the bank.</param>
/// <param name="release">Version of the code, so that one program can show a deployment.</param>
/// <param name="hold">Time after the payment in which the claim can still be cancelled.</param>
internal sealed class ClaimWorkflow(Bank bank, int release, TimeSpan hold)
{
    public const string Address = "claims/approve";

    public async Task<string> RunAsync(WorkflowContext flow, Claim claim)
    {
        // Release 2 adds this step. Claims that have passed this place in release 1 skip it.
        if (release >= 2 && flow.Changed("check for fraud"))
        {
            await flow.Step("check", ct => bank.CheckAccountAsync(claim, ct));
        }

        await flow.Call("mail/ask", claim);
        var decision = await flow.WaitForEvent<Decision>("decision", TimeSpan.FromDays(7));
        if (decision is not { Approved: true })
        {
            await flow.Call("mail/refuse", claim);
            return "refused";
        }

        await flow.Compensable(
            () => flow.Call("ledger/reserve", claim),
            () => flow.Call("ledger/release", claim)
        );

        // If the host stops during the step, the step runs again with the same key. The bank
        // therefore pays once.
        var payment = await flow.Compensable(
            () => flow.Step("pay", ct => PayAsync(flow.IdempotencyKey, claim, ct)),
            paid => flow.Call("bank/refund", paid)
        );

        await flow.Sleep(hold);
        await Task.WhenAll(flow.Call("ledger/book", payment), flow.Call("mail/paid", claim));
        return "paid";
    }

    /// <summary>A refusal is final. Other exceptions, such as network errors, are retried.</summary>
    private async Task<Payment> PayAsync(Guid reference, Claim claim, CancellationToken ct) =>
        await bank.PayAsync(reference, claim, ct)
        ?? throw new StepFailedException(
            $"The bank has refused to pay more than {Bank.MaxAmount}."
        );
}
