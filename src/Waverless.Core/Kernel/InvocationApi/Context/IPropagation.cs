using Waverless.Events;

namespace Waverless.Invocations;

/// <summary>Decides how much of a sender's context reaches its work.</summary>
internal interface IPropagation
{
    /// <summary>Returns the services whose values are read from the scope of each sender.</summary>
    CarriedServices? Select(CarriedServices? declared);

    /// <summary>Returns the context for a receiver that can lose the values of <c>CarryScoped</c>.</summary>
    WorkContext Narrow(in WorkContext context, string receiver);

    /// <summary>Returns a carried value, or else null after logging the consequence of its loss.</summary>
    string? PassOn(string? value, string consequence);

    /// <summary>Returns the context of a call with an explicit partition key. Ignores null.</summary>
    WorkContext WithKey(in WorkContext context, string? partitionKey);

    /// <summary>Selects the form in which the records of a context are stored.</summary>
    WorkContext WithFormat(in WorkContext context, FormatGate formats);
}

/// <summary>Passes the whole context to all kinds of work.</summary>
internal sealed class FullPropagation : IPropagation
{
    public CarriedServices? Select(CarriedServices? declared) => declared;

    public WorkContext Narrow(in WorkContext context, string receiver) => context;

    public string? PassOn(string? value, string consequence) => value;

    public WorkContext WithKey(in WorkContext context, string? partitionKey) =>
        context.WithLongKey(partitionKey);

    public WorkContext WithFormat(in WorkContext context, FormatGate formats) =>
        context with
        {
            PrefersTags = formats.Oldest is null,
        };
}
