using Waverless.Events;
using Waverless.Invocations;

namespace Waverless.Compatibility;

/// <summary>Passes on only the context that release 1.1.0 did, in the records of that release.</summary>
internal sealed class EarlierPropagation(Behaviors behaviors) : IPropagation
{
    public static IPropagation Of(Behaviors behaviors) =>
        behaviors.PropagateContext ? new FullPropagation() : new EarlierPropagation(behaviors);

    public CarriedServices? Select(CarriedServices? declared) => null;

    public WorkContext Narrow(in WorkContext context, string receiver)
    {
        if (context.Baggage.Scoped is null)
        {
            return context;
        }

        Report($"{receiver} has dropped the values of CarryScoped().");
        return context with { Baggage = context.Baggage.With(BaggageTag.Scoped, null) };
    }

    public string? PassOn(string? value, string consequence)
    {
        if (value is not null)
        {
            Report(consequence);
        }

        return null;
    }

    public WorkContext WithKey(in WorkContext context, string? partitionKey) => context;

    public WorkContext WithFormat(in WorkContext context, FormatGate formats) =>
        context with
        {
            PrefersTags = false,
        };

    private void Report(string trap) =>
        behaviors.Traps.Report(nameof(Behaviors.PropagateContext), trap);
}
