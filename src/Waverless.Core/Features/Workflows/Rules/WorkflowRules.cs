namespace Waverless.Workflows;

/// <summary>Finds the rules with which a node was constructed.</summary>
internal static class WorkflowRules
{
    extension(TurnContext turn)
    {
        public IIdRules IdRules => turn.Host.Catalog.Plugins.Find<IIdRules>()!;

        public IStopRules StopRules => turn.Host.Catalog.Plugins.Find<IStopRules>()!;

        public IOrphanRules OrphanRules => turn.Host.Catalog.Plugins.Find<IOrphanRules>()!;

        public IInterruptRules InterruptRules => turn.Host.Catalog.Plugins.Find<IInterruptRules>()!;

        /// <summary>Keeps the waiting calls of a step and of all later steps from running.</summary>
        public void RevokeFrom(WorkflowJournal journal, long firstStep) =>
            turn.StopRules.Revoke(turn, journal, step => step >= firstStep);

        /// <summary>Cancels the calls and children from before <c>ContinueAsNew</c>.</summary>
        public ValueTask CancelEarlierCallsAsync(WorkflowJournal journal)
        {
            var earlier = journal.Status.EarlierCalls;
            if (earlier is [.., var last])
            {
                turn.StopRules.Revoke(turn, journal, step => step <= last.Step);
            }

            return journal.SignalAsync(
                earlier.Where(call => call.Child is not null),
                WorkflowInputKind.Cancel,
                default
            );
        }
    }
}
