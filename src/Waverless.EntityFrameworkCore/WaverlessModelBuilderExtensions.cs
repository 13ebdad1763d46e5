using Waverless.EntityFrameworkCore;
using Waverless.EntityFrameworkCore.Relational;
using Waverless.EntityFrameworkCore.Storage;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Extension methods that add the tables of Waverless to a model.</summary>
public static class WaverlessModelBuilderExtensions
{
    /// <summary>Adds the two tables that <c>UseDbContextOutbox</c> needs.</summary>
    /// <remarks>The default schema and the naming conventions of the model apply to them.</remarks>
    /// <param name="model">The builder of <c>OnModelCreating</c>.</param>
    public static ModelBuilder AddWaverlessTables(this ModelBuilder model)
    {
        ArgumentNullException.ThrowIfNull(model);
        var others = model.Model.GetEntityTypes().ToList();
        OutboxRows.AddTo(model);
        InboxRows.AddTo(model);
        GeneratedIds.LeaveToDatabase(model.Model.GetEntityTypes().Except(others));
        return model;
    }

    /// <summary>
    /// Adds the tables that <c>UseDbContextStorage</c> needs, including those of the outbox.
    /// </summary>
    /// <remarks>The default schema and the naming conventions of the model apply to them.</remarks>
    /// <param name="model">The builder of <c>OnModelCreating</c>.</param>
    public static ModelBuilder AddWaverlessStorage(this ModelBuilder model)
    {
        StorageTables.AddTo(model.AddWaverlessTables());
        return model;
    }
}
