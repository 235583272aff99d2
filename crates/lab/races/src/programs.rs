//! Twenty programs with one bug each. The parent module decides whether their threads and locks are real, or those of shuttle.

use std::sync::Arc;

use super::sync::atomic::Ordering::SeqCst;
use super::sync::atomic::{AtomicBool, AtomicUsize};
use super::sync::{Condvar, Mutex, RwLock, mpsc};
use super::{block_on, thread, tokio};

macro_rules! programs {
    ($($kind:ident: $($name:ident)*;)*) => { [$($((concat!(stringify!($kind), "/", stringify!($name)), $name)),*),*] };
}

/// Each program panics or never returns, in some order of its threads.
pub const ALL: [(&str, fn()); 20] = programs! {
    atomicity: update_between_locks id_between_atomics id_between_locks torn_pair audit_during_transfer lock_upgrade aba;
    order: flag_before_data use_before_init ten_writers;
    deadlock: two_locks philosophers send_under_lock;
    wake_up: flag_outside_of_lock one_condvar_for_two sleeper_announces_late;
    tasks: insert_if_absent admission_limit lazy_connection notify_before_wait;
};

/// Runs a function in several threads, each with its number, and returns the shared value.
fn in_threads<T: Send + Sync + 'static>(count: usize, shared: T, work: fn(usize, &T)) -> Arc<T> {
    let shared = Arc::new(shared);
    let start = |number| {
        let shared = Arc::clone(&shared);
        thread::spawn(move || work(number, &shared))
    };
    (0..count).map(start).collect::<Vec<_>>().into_iter().for_each(|thread| thread.join().unwrap());
    shared
}

/// The same for tasks of tokio.
fn in_tasks<T, F>(count: usize, shared: T, work: fn(usize, Arc<T>) -> F) -> Arc<T>
where
    F: Future<Output = ()> + Send + 'static,
{
    let shared = Arc::new(shared);
    block_on(async {
        for task in (0..count).map(|number| tokio::spawn(work(number, Arc::clone(&shared)))).collect::<Vec<_>>() {
            task.await.unwrap();
        }
    });
    shared
}

fn update_between_locks() {
    let count = in_threads(2, Mutex::new(0), |_, count| {
        let seen = *count.lock().unwrap();
        *count.lock().unwrap() = seen + 1;
    });
    assert_eq!(*count.lock().unwrap(), 2);
}

fn id_between_atomics() {
    let shared = in_threads(2, [0, 0].map(AtomicUsize::new), |_, [next, sum]| {
        next.fetch_add(1, SeqCst);
        sum.fetch_add(next.load(SeqCst), SeqCst);
    });
    assert_eq!(shared[1].load(SeqCst), 1 + 2);
}

fn id_between_locks() {
    let shared = in_threads(3, [0, 0].map(Mutex::new), |_, [next, sum]| {
        *next.lock().unwrap() += 1;
        let id = *next.lock().unwrap();
        *sum.lock().unwrap() += id;
    });
    assert_eq!(*shared[1].lock().unwrap(), 1 + 2 + 3);
}

fn torn_pair() {
    in_threads(2, [0, 0].map(AtomicUsize::new), |number, [start, end]| match number {
        0 => (1..=3).for_each(|round| [start, end].into_iter().for_each(|it| it.store(round, SeqCst))),
        _ => assert!(start.load(SeqCst) <= end.load(SeqCst)),
    });
}

fn audit_during_transfer() {
    in_threads(2, [100, 0].map(Mutex::new), |number, [from, to]| match number {
        0 => {
            *from.lock().unwrap() -= 10;
            *to.lock().unwrap() += 10;
        }
        _ => assert_eq!(*from.lock().unwrap() + *to.lock().unwrap(), 100),
    });
}

fn lock_upgrade() {
    in_threads(3, RwLock::new(2_u32), |_, stock| {
        if *stock.read().unwrap() > 0 {
            let mut stock = stock.write().unwrap();
            *stock = stock.checked_sub(1).expect("it is sold out");
        }
    });
}

/// A stack of the nodes 1 to 3, without a tag on its head. Cell 0 is the head, and each other one a link.
fn aba() {
    fn pop(cells: &[AtomicUsize; 4]) -> usize {
        cells[0].fetch_update(SeqCst, SeqCst, |head| Some(cells[head].load(SeqCst))).unwrap()
    }
    let shared = in_threads(2, ([1, 2, 3, 0].map(AtomicUsize::new), AtomicUsize::new(0)), |number, (cells, kept)| {
        let first = pop(cells);
        if number == 1 {
            kept.store(pop(cells), SeqCst);
            let link = |head| {
                cells[first].store(head, SeqCst);
                Some(first)
            };
            cells[0].fetch_update(SeqCst, SeqCst, link).unwrap();
        }
    });
    assert_ne!(shared.0[0].load(SeqCst), shared.1.load(SeqCst), "a removed node is the head");
}

fn flag_before_data() {
    in_threads(2, (AtomicBool::new(false), AtomicUsize::new(0)), |number, (is_ready, data)| match number {
        0 => {
            is_ready.store(true, SeqCst);
            data.store(7, SeqCst);
        }
        _ => assert!(!is_ready.load(SeqCst) || data.load(SeqCst) == 7),
    });
}

fn use_before_init() {
    let settings = Arc::new(Mutex::new(None));
    let shared = Arc::clone(&settings);
    let worker = thread::spawn(move || assert!(shared.lock().unwrap().is_some()));
    *settings.lock().unwrap() = Some(7);
    worker.join().unwrap();
}

/// The reader must run within the first writer, because each other one repairs the pair.
fn ten_writers() {
    in_threads(11, [false, false].map(AtomicBool::new), |number, [first, second]| match number {
        10 => assert!(!first.load(SeqCst) || second.load(SeqCst)),
        _ => [first, second].into_iter().for_each(|it| it.store(true, SeqCst)),
    });
}

fn two_locks() {
    in_threads(2, [(), ()].map(Mutex::new), |number, locks| drop((locks[number].lock(), locks[1 - number].lock())));
}

fn philosophers() {
    in_threads(5, [(); 5].map(Mutex::new), |seat, forks| drop((forks[seat].lock(), forks[(seat + 1) % 5].lock())));
}

fn send_under_lock() {
    let (sender, receiver) = mpsc::sync_channel(1);
    in_threads(2, (Mutex::new(0), sender, Mutex::new(receiver)), |number, (count, sender, receiver)| {
        for _ in 0..2 {
            if number == 0 {
                let _count = count.lock().unwrap();
                sender.send(()).unwrap();
            } else {
                *count.lock().unwrap() += 1;
                receiver.lock().unwrap().recv().unwrap();
            }
        }
    });
}

fn flag_outside_of_lock() {
    in_threads(2, (AtomicBool::new(false), Mutex::new(()), Condvar::new()), |number, (is_set, lock, changed)| {
        if number == 0 {
            drop(changed.wait_while(lock.lock().unwrap(), |()| !is_set.load(SeqCst)));
        } else {
            is_set.store(true, SeqCst);
            changed.notify_one();
        }
    });
}

/// A producer can wake the other producer, and the consumer sleeps on.
fn one_condvar_for_two() {
    in_threads(3, (Mutex::new(false), Condvar::new()), |number, (is_full, changed)| {
        let fills = number > 0;
        for _ in 0..if fills { 2 } else { 4 } {
            *changed.wait_while(is_full.lock().unwrap(), |is_full| *is_full == fills).unwrap() = fills;
            changed.notify_one();
        }
    });
}

fn sleeper_announces_late() {
    in_threads(2, (AtomicBool::new(false), Mutex::new(None)), |number, (has_work, sleeper)| {
        while number == 0 && !has_work.load(SeqCst) {
            *sleeper.lock().unwrap() = Some(thread::current());
            thread::park();
        }
        has_work.store(true, SeqCst);
        sleeper.lock().unwrap().iter().for_each(thread::Thread::unpark);
    });
}

fn insert_if_absent() {
    in_tasks(2, tokio::sync::Mutex::new(None), |number, owner| async move {
        if owner.lock().await.is_none() {
            assert_eq!(owner.lock().await.replace(number), None);
        }
    });
}

fn admission_limit() {
    in_tasks(3, AtomicUsize::new(0), |_, admitted| async move {
        if admitted.load(SeqCst) < 2 {
            assert!(admitted.fetch_add(1, SeqCst) < 2);
        }
    });
}

fn lazy_connection() {
    in_tasks(3, tokio::sync::RwLock::new(0), |_, connections| async move {
        if *connections.read().await == 0 {
            *connections.write().await += 1;
        }
        assert_eq!(*connections.read().await, 1);
    });
}

fn notify_before_wait() {
    in_tasks(2, (AtomicBool::new(false), tokio::sync::Notify::new()), |number, shared| async move {
        let (is_set, changed) = &*shared;
        if number == 1 {
            is_set.store(true, SeqCst);
            changed.notify_waiters();
        } else if !is_set.load(SeqCst) {
            changed.notified().await;
        }
    });
}
