import { type Child, useEffect, useRef } from "hono/jsx/dom";

/** A modal dialog. The browser traps the focus in it, closes it on Escape, and then restores the focus. */
export function Dialog({ title, onClose, children }: { title: string; onClose(): void; children?: Child }) {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current!.showModal(), []);
  return (
    <dialog ref={dialog} aria-label={title} onClose={onClose}>
      <div class="bar">
        <h2>{title}</h2>
        <button type="button" onClick={() => dialog.current!.close()}>Close</button>
      </div>
      {children}
    </dialog>
  );
}
