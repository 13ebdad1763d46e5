using Waverless.Events;

namespace Waverless.Apps;

/// <summary>Finds the compartment of work: its partition key, or in other apps that of its sender.</summary>
internal static class WorkCompartments
{
    /// <summary>Returns the compartment in which an event runs, or else that of its sender.</summary>
    public static string? CompartmentOf(
        this CatalogSnapshot catalog,
        string app,
        EventRecord record
    ) =>
        record.PartitionKey is { } key
        && catalog.Apps.GetValueOrDefault(app) is { Manifest.HasCompartments: true }
            ? key
            : record.Context.Baggage.Compartment;

    /// <summary>Returns the context of work whose partition key is known.</summary>
    public static WorkContext ContextFor(
        this DeployedFunction function,
        in WorkContext sender,
        string? key
    ) => function.App.Manifest.HasCompartments ? sender.InCompartment(key) : sender;
}
