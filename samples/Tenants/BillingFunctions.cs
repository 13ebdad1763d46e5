using Waverless.Apps;
using Waverless.Entities;
using Waverless.Functions;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Tenants;

/// <summary>Invoices that are paid after an approval. The code is written as for a single company.</summary>
[Functions("billing", Json = typeof(BillingJson))]
internal static class BillingFunctions
{
    [HttpTrigger("invoices", HttpVerb.Post), Writes<Invoice>, Sends("approval")]
    public static async Task CreateAsync(Invoice invoice, FunctionContext context)
    {
        await context.AddAsync(invoice with { IsPaid = false });
        await context.StartWorkflowAsync(
            "billing/approval",
            invoice,
            new WorkflowOptions { Id = invoice.Number }
        );
    }

    [HttpTrigger("invoices", HttpVerb.Get), Reads<Invoice>]
    public static async Task<List<Invoice>> ListAsync(string customer, FunctionContext context) =>
        await context
            .Query<Invoice>()
            .Where(Invoice.By.Customer == customer)
            .AllAsync()
            .ToListAsync();

    [HttpTrigger("invoices/{number}/approve", HttpVerb.Post), Sends("approval")]
    public static async Task ApproveAsync(string number, FunctionContext context) =>
        await context.RaiseWorkflowEventAsync("billing/approval", number, "approved", true);

    [Workflow]
    public static async Task ApprovalAsync(WorkflowContext flow, Invoice invoice)
    {
        await flow.WaitForEvent<bool>("approved");
        await flow.Call("billing/pay", invoice);
    }

    [QueueTrigger, Writes<Invoice>]
    public static async Task PayAsync(Invoice invoice, FunctionContext context) =>
        await context.UpdateAsync(Invoice.KeyOf(invoice.Number), old => old with { IsPaid = true });
}
