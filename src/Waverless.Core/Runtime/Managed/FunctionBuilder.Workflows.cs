using Waverless.Apps;

namespace Waverless.Runtime.Managed;

public sealed partial class FunctionBuilder
{
    /// <summary>
    /// Marks the function as a workflow. A workflow is started and resumed by messages.
    /// </summary>
    /// <exception cref="ArgumentException">
    /// The function has a setting that workflows do not support.
    /// </exception>
    internal FunctionBuilder Workflow()
    {
        if (_formerNames.Count > 0)
        {
            throw Invalid(
                "A workflow cannot have former names, because running workflows are stored under their "
                    + "name. Add the same code under both names until the old workflows have ended."
            );
        }

        if (_commit == CommitMode.Immediate || _batch is not null)
        {
            throw Invalid(
                "A workflow commits its progress together with each message; expected neither "
                    + "Commit(CommitMode.Immediate) nor Batch."
            );
        }

        _isWorkflow = true;
        return OnMessage();
    }
}
